using System.Runtime.Serialization;
using ActorCluster.Journal;
using ActorCluster.Journal.Segments;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// The segment journal on a <see cref="SeededDisk"/>. It takes the place of <see cref="SegmentWriter"/>, whose flushes would take no time
/// in a seeded run, and calls the same code when the disk says so.
/// </summary>
public sealed class SeededJournal : UntypedActor
{
    private readonly ActorSystem _system = Context.System;
    private readonly SeededProcess _process = SeededProcess.Of(Context.System);

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WriteMessages write:
                Write(write);
                break;
            case ReplayMessages replay:
                Replay(replay);
                break;
            case DeleteMessagesTo delete:
                delete.PersistentActor.Tell(_process.Disk.Delete(delete.PersistenceId, delete.ToSequenceNr) is { } failure
                    ? new DeleteMessagesFailure(failure, delete.ToSequenceNr)
                    : new DeleteMessagesSuccess(delete.ToSequenceNr));
                break;
            case JournalRouter.Hide hide:
                hide.Respond(_process.Disk.Hide(hide.PersistenceId, hide.Through));
                break;
            case JournalRouter.Purge purge:
                Sender.Tell(_process.Disk.Delete(purge.PersistenceId, purge.Through, leavesNoTrace: true) is null);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Write(WriteMessages write)
    {
        var events = write.Messages.SelectMany(SegmentWriter.EventsOf)
            .Select(each => new StoredEvent(each.PersistenceId, each.SequenceNr, (each.Payload as Summarized)?.Event ?? each.Payload));
        var pending = new SeededWrite([.. events], log => SegmentWriter.Append(log, write, _system));
        _process.Disk.Write(_process, pending, failure => SegmentWriter.Respond(write, failure));
    }

    private void Replay(ReplayMessages replay)
    {
        try
        {
            _process.Disk.Open(_process.Loop, replay.PersistenceId).Replay(replay, _system);
        }
        catch (SerializationException damage)
        {
            replay.PersistentActor.Tell(new ReplayMessagesFailure(damage));
        }
    }
}
