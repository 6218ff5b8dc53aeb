using ActorCluster.Client.Topics;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels.Sources;

/// <summary>The events of a topic. Positions are offsets, which go on when a topic is deleted and made again.</summary>
internal sealed class TopicSource(string topic, ReadModelParts parts) : ChangeSource(parts)
{
    public override async Task<long> HeadAsync(Checkpoint at)
    {
        var found = await ReadAsync(long.MaxValue, 1);
        return Math.Max(found.Last.Value, found.Awaited);
    }

    /// <summary>The Kafka transaction that keeps readers from reaching an offset; null if there is none.</summary>
    public async Task<OpenTransaction?> FindBlockerAsync(long offset)
    {
        var (open, _) = await Parts.ReadAsync<Found<OpenTransaction[]>>(new OpenTransactionsQuery(topic));
        return open.Value.FirstOrDefault(each => each.FirstOffset <= offset);
    }

    /// <summary>The last offset that retention has removed.</summary>
    public async Task<long> RemovedAsync()
    {
        var bounds = await ReadAsync(long.MaxValue, 1);
        return Math.Max(bounds.First.Value - 1, bounds.LostThrough);
    }

    public override async Task<ChangeBatch> NextAsync(ReadModelTable table, int maxChanges)
    {
        var at = table.Record.At;
        var found = await ReadAsync(at.Position + 1, maxChanges);
        var removed = found.First.Value - 1;
        List<Change> changes = [.. found.Events.Where(each => !each.IsErased).Select(each => ChangeOf(each, found.IsCompacted))];
        var after = found.Events is [.., { IsErased: true } erased] ? new Checkpoint(erased.Offset.Value)
            : changes.LastOrDefault()?.After ?? (removed > at.Position ? new Checkpoint(removed) : at);
        var batch = new ChangeBatch(changes, after, HasMore: after.Position < found.Last.Value)
        {
            BuiltAfter = at.Position == 0 ? removed : 0,
            Missed = found.LostAfter(at.Position) is { Count: > 0 } lost
                ? new SkippedEvents(lost.Count, lost.Through, "it was removed from the topic before it was projected")
                : null,
        };

        // New tables have counted nothing, and a mirror only replaces rows.
        return at.Position == 0 || table.IsMirror ? batch : BeforeCountedEvent(batch, table.Record, removed);
    }

    protected override async Task<bool?> ContainsAsync(Checkpoint at)
    {
        var found = await ReadAsync(at.Position, 1);
        return found.Last.Value < at.Position
            ? null
            : at.Mark == 0 || found.First.Value > at.Position || found.Events[0].Offset.Value > at.Position
                || found.Events[0].IsErased || Change.Of(found.Events[0]).Stamp == at.Mark;
    }

    private static Change ChangeOf(Event source, bool isCompacted) =>
        isCompacted && Compactor.IsTombstone(source) ? Change.Of(source) with { IsTombstone = true } : Change.Of(source);

    /// <exception cref="ProjectionException">The first event has come back with an import, and the tables may have counted it.</exception>
    private ChangeBatch BeforeCountedEvent(ChangeBatch batch, ModelRecord tables, long removed)
    {
        var uncounted = batch.Changes
            .TakeWhile(each => !ReturnedEvents.MayBeCounted(ReturnedEvents.LostThrough(each.Event.Headers), removed, tables.BuiltAfter))
            .Count();
        if (uncounted == batch.Changes.Count)
        {
            return batch;
        }

        if (batch.Before(uncounted) is { } earlier)
        {
            return earlier;
        }

        var remedy = $"run 'actorcluster readmodel rebuild {tables.Name} --force'";
        throw new ProjectionException(ReturnedEvents.Describe(topic, batch.Changes[0].Event.Offset.Value, remedy), null);
    }

    private async Task<EventsResult> ReadAsync(long from, int maxEvents) =>
        (await Parts.ReadAsync<EventsResult>(new EventsQuery(topic, new(from), maxEvents, MaxBatchBytes) { SkipsRemoved = true })).Result;
}
