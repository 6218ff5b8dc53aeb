using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// A journal plugin on a <see cref="SeededDisk"/>: <c>akka.persistence.journal.plugin</c>. It answers the journal's protocol itself: the
/// base class of Akka.NET's plugins does so from the thread pool.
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
                _process.Disk.Delete(delete.PersistenceId, delete.ToSequenceNr);
                delete.PersistentActor.Tell(new DeleteMessagesSuccess(delete.ToSequenceNr));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Write(WriteMessages write)
    {
        var (actor, instance) = (write.PersistentActor, write.ActorInstanceId);
        var writes = write.Messages.Cast<AtomicWrite>().ToList();
        var events = writes.SelectMany(each => (IEnumerable<IPersistentRepresentation>)each.Payload).ToList();
        var refusal = new InvalidOperationException("the journal refuses this event");
        _process.Disk.Write(_process, [.. events.Select(Store)], Ended, Failed);

        void Ended(bool isStored)
        {
            actor.Tell(WriteMessagesSuccessful.Instance, ActorRefs.NoSender);
            foreach (var each in events)
            {
                object answer = isStored ? new WriteMessageSuccess(each, instance) : new WriteMessageRejected(each, refusal, instance);
                actor.Tell(answer, each.Sender);
            }
        }

        void Failed(Exception cause)
        {
            actor.Tell(new WriteMessagesFailed(cause, writes.Count), ActorRefs.NoSender);
            foreach (var each in events)
            {
                actor.Tell(new WriteMessageFailure(each, cause, instance), each.Sender);
            }
        }
    }

    private void Replay(ReplayMessages replay)
    {
        var all = _process.Disk.Stored.Where(stored => stored.PersistenceId == replay.PersistenceId).ToList();
        var wanted = all.Where(stored => stored.SequenceNr >= replay.FromSequenceNr && stored.SequenceNr <= replay.ToSequenceNr);
        foreach (var stored in wanted.Take((int)Math.Min(replay.Max, int.MaxValue)))
        {
            try
            {
                replay.PersistentActor.Tell(new ReplayedMessage(stored.Read(_system)), ActorRefs.NoSender);
            }
            catch (SerializationException damage)
            {
                replay.PersistentActor.Tell(new ReplayMessagesFailure(damage));
                return;
            }
        }

        replay.PersistentActor.Tell(new RecoverySuccess(all.Select(stored => stored.SequenceNr).DefaultIfEmpty().Max()));
    }

    private StoredEvent Store(IPersistentRepresentation representation)
    {
        var serializer = _system.Serialization.FindSerializerFor(representation.Payload);
        return new StoredEvent(
            representation.PersistenceId,
            representation.SequenceNr,
            serializer.Identifier,
            Akka.Serialization.Serialization.ManifestFor(serializer, representation.Payload),
            serializer.ToBinary(representation.Payload),
            representation.Payload);
    }
}
