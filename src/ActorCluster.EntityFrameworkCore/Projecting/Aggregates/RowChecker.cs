using ActorCluster.Client;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Lists the streams of a <see cref="RowCheck"/>, page by page. Rows that are marked as stale come first, because they are the likeliest
/// to be wrong. Then come all rows, and then the streams that have events but no row.
/// </summary>
/// <param name="table">The table.</param>
/// <param name="lastOffset">The position at the takeover. The run applies the later events itself.</param>
internal sealed class RowChecker<T>(AggregateTable<T> table, long lastOffset)
    where T : class
{
    private const int EventsPerPage = 1000;

    private bool _mayHaveStaleRows = true;
    private long? _firstOffset;

    /// <returns>The next streams, and the check after them, which is null if nothing is left.</returns>
    public async Task<(List<string> Keys, RowCheck? Next)> NextAsync(RowCheck check, int limit, CancellationToken cancellation)
    {
        if (_mayHaveStaleRows && await table.UseRowsAsync(rows => rows.FindStaleAsync(limit, cancellation)) is [_, ..] stale)
        {
            return (stale, check);
        }

        _mayHaveStaleRows = false;
        return check.Phase switch
        {
            CheckPhase.Rows => await NextRowsAsync(check, limit, cancellation),
            CheckPhase.Events => await NextMissingAsync(check, limit, cancellation),
            _ => ([], null),
        };
    }

    public async Task<List<string>> DrawAsync(int place, CancellationToken cancellation)
    {
        _firstOffset ??= await table.Source.FirstOffsetAsync(cancellation);
        return await new StreamKeys(table.Calls, table.Topic)
            .DrawAsync(_firstOffset.Value, lastOffset, place, TableMachine.SamplePlaces, cancellation);
    }

    private async Task<(List<string>, RowCheck?)> NextRowsAsync(RowCheck check, int limit, CancellationToken cancellation)
    {
        var from = check.Cursor == 0 ? null : TableMarkers.HashText(check.Cursor);
        var keys = await table.UseRowsAsync(rows => rows.ListAsync(from, limit + 1, cancellation));
        return keys.Count > limit
            ? (keys[..limit], check with { Cursor = TableMarkers.HashNumber(ErasureList.HashOf(keys[limit])) })
            : (keys, check with { Phase = CheckPhase.Events, Cursor = 0 });
    }

    private async Task<(List<string>, RowCheck?)> NextMissingAsync(RowCheck check, int limit, CancellationToken cancellation)
    {
        var start = check.Cursor == 0 ? TopicStart.First : TopicStart.Offset(check.Cursor);
        var events = await table.Cluster.Topics.ReadAsync(table.Topic, start, cancellationToken: cancellation)
            .Select(each => (each.Offset, each.Key)).TakeWhile(each => each.Offset <= lastOffset).Take(EventsPerPage)
            .ToListAsync(cancellation);
        var streams = events.Where(each => each.Key.Length > 0).DistinctBy(each => each.Key).ToList();
        var present = await table.UseRowsAsync(rows => rows.FindAsync(streams.Select(each => each.Key), cancellation));
        var missing = streams.FindAll(each => !present.ContainsKey(each.Key));
        var next = missing.Count > limit ? check with { Cursor = missing[limit].Offset }
            : events.Count == EventsPerPage ? check with { Cursor = events[^1].Offset + 1 }
            : check with { Phase = CheckPhase.End, Cursor = 0 };
        return ([.. missing.Take(limit).Select(each => each.Key)], next);
    }
}
