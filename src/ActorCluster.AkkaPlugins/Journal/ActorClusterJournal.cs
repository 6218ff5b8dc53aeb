using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins.Connections;
using ActorCluster.AkkaPlugins.Journal;
using ActorCluster.Client;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ActorCluster.AkkaPlugins;

/// <summary>
/// The journal. It orders requests and replies for each actor by itself. AsyncWriteJournal would order the replies of all actors and
/// give them one circuit breaker: a large batch would delay the others, and refused writers would shut them out.
/// </summary>
internal sealed class ActorClusterJournal : WriteJournalBase
{
    private readonly Lanes _lanes = new();
    private readonly IActorRef _self = Context.Self;
    private readonly Bodies _bodies = new((ExtendedActorSystem)Context.System);
    private readonly EventStream? _commands;
    private readonly Connection _connection;
    private readonly EventWriter _writer;

    public ActorClusterJournal(Config config)
    {
        _connection = SharedConnections.OfActor(Context.System, config);
        _writer = new EventWriter(_connection, each => _bodies.WriteEvent(AdaptToJournal(each)));
        _commands = Persistence.Instance.Apply(Context.System).Settings.Internal.PublishPluginCommands ? Context.System.EventStream : null;
    }

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case WriteMessages write:
                // A batch of deferred handlers names no persistence ID, so the actor is a key too.
                var ids = write.Messages.OfType<AtomicWrite>().Select(each => each.PersistenceId ?? "").Distinct();
                _ = _lanes.RunAsync([write.PersistentActor, .. ids], () => WriteAsync(write));
                return true;
            case ReplayMessages replay:
                Run(replay, replay.PersistenceId, replay.PersistentActor, ReplayAsync, cause => new ReplayMessagesFailure(cause));
                return true;
            case DeleteMessagesTo { ToSequenceNr: var to } delete:
                Run(delete, delete.PersistenceId, delete.PersistentActor, DeleteAsync, cause => new DeleteMessagesFailure(cause, to));
                return true;
            case CheckJournalHealth:
                _connection.CheckHealthAsync().PipeTo(Sender, success: result => new JournalHealthCheckResponse(result));
                return true;
            default:
                return false;
        }
    }

    private void Run<T>(T command, string? id, IActorRef actor, Func<T, Task<object>> work, Func<Exception, object> failed)
        where T : notnull => _ = _lanes.RunAsync([id ?? ""], async () =>
        {
            try
            {
                actor.Tell(await work(command), _self);
                _commands?.Publish(command);
            }
            catch (Exception cause)
            {
                actor.Tell(failed(cause), _self);
            }
        });

    private async Task WriteAsync(WriteMessages batch)
    {
        var (writes, instance) = (batch.Messages.OfType<AtomicWrite>(), batch.ActorInstanceId);
        try
        {
            var rejections = await _writer.WriteAsync(writes);
            Reply(batch, WriteMessagesSuccessful.Instance, (i, each) =>
                rejections[i] is { } cause ? new WriteMessageRejected(each, cause, instance) : new WriteMessageSuccess(each, instance));
        }
        catch (Exception cause)
        {
            Reply(batch, new WriteMessagesFailed(cause, writes.Count()), (_, each) => new WriteMessageFailure(each, cause, instance));
        }
    }

    private void Reply(WriteMessages batch, object outcome, Func<int, IPersistentRepresentation, object> outcomeOfEvent)
    {
        batch.PersistentActor.Tell(outcome, _self);
        var index = 0;
        foreach (var envelope in batch.Messages)
        {
            if (envelope is not AtomicWrite write)
            {
                batch.PersistentActor.Tell(new LoopMessageSuccess(envelope.Payload, batch.ActorInstanceId), envelope.Sender);
                continue;
            }

            foreach (var each in EventWriter.EventsOf(write))
            {
                batch.PersistentActor.Tell(outcomeOfEvent(index, each), each.Sender);
            }

            index++;
        }
    }

    private async Task<object> ReplayAsync(ReplayMessages replay)
    {
        var (through, left) = (replay.ToSequenceNr, replay.Max);
        var page = await ReadAsync(Math.Max(replay.FromSequenceNr, 1) - 1);

        // What another incarnation writes from now on is not replayed, and makes this one stale.
        var highest = page.End;
        through = Math.Min(through, highest);
        if (await HasMissedSnapshotAsync(replay, page))
        {
            throw new ActorClusterException(
                ErrorCodes.Conflict,
                $"events of '{replay.PersistenceId}' are deleted through {page.DeletedThrough}: it must recover from its newer snapshot");
        }

        while (true)
        {
            left -= page.Events.Count;
            var after = page.Next;
            var next = left > 0 && after < through ? ReadAsync(after) : null;
            foreach (var each in page.Events.Select(_bodies.ReadEvent).SelectMany(AdaptFromJournal))
            {
                replay.PersistentActor.Tell(new ReplayedMessage(each), ActorRefs.NoSender);
            }

            if (next is null)
            {
                return new RecoverySuccess(highest);
            }

            page = await next;
            if (page.DeletedThrough > after || page.End < highest)
            {
                throw new ActorClusterException(ErrorCodes.Conflict, $"events of '{replay.PersistenceId}' were deleted while it recovered");
            }
        }

        Task<PageReply> ReadAsync(long after) => _connection.ReadAsync(
            new PageRequest { Id = replay.PersistenceId, After = after, Through = through, Max = int.CreateSaturating(left) });
    }

    /// <summary>
    /// Whether another incarnation has saved a snapshot and deleted its events since this one loaded an older snapshot. A replay from
    /// the start is not checked: it may ignore snapshots on purpose.
    /// </summary>
    private async Task<bool> HasMissedSnapshotAsync(ReplayMessages replay, PageReply first)
    {
        if (replay.FromSequenceNr <= 1 || replay.Max <= 0 || first.DeletedThrough < replay.FromSequenceNr)
        {
            return false;
        }

        var (from, to) = (replay.FromSequenceNr, replay.ToSequenceNr);
        var newer = new SnapshotBounds { MinSequenceNr = from, MaxSequenceNr = to, MaxTicks = long.MaxValue };
        return (await _connection.ReadSnapshotAsync(replay.PersistenceId, newer, 0)).Piece is not null;
    }

    /// <summary>It names no number above the highest: a copy of the request that arrives late must not delete later events.</summary>
    private async Task<object> DeleteAsync(DeleteMessagesTo delete)
    {
        var through = Math.Min(delete.ToSequenceNr, (await _connection.ReadAsync(new PageRequest { Id = delete.PersistenceId })).End);
        await _connection.Writes.WriteAsync(new Change { Id = delete.PersistenceId, DeleteEventsThrough = through });
        return new DeleteMessagesSuccess(delete.ToSequenceNr);
    }
}
