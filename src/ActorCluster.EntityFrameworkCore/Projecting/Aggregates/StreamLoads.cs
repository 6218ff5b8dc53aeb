using ActorCluster.Client;
using ActorCluster.Client.Aggregates;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Gets the states for one run of a table: from the received events if it can, and otherwise from the cluster.</summary>
/// <param name="table">The table.</param>
/// <param name="mayShareStates">False if writing a row may change its state, which the aggregate cache must then not have.</param>
internal sealed class StreamLoads<T>(AggregateTable<T> table, bool mayShareStates)
    where T : class
{
    private TableLoads<T> _loads = new(table.Calls.Bound(), table.Topic);
    private long _foldsAfter = long.MaxValue;
    private bool _isIndexed;

    /// <summary>The highest offset that a row of this run may include. Too low a value would only cost needless loads.</summary>
    public long LoadedThrough { get; private set; }

    /// <summary>The latest event of any stream whose row this run has left out because of <c>DeleteRowWhen</c>.</summary>
    public long DeletedThrough { get; private set; }

    /// <summary>Call it after each erasure, which may concern cached states and events that wait in memory.</summary>
    /// <param name="throughOffset">The topic's last offset when the erasure was noticed. Any later erasure is yet to be noticed.</param>
    public void Distrust(long throughOffset)
    {
        _foldsAfter = throughOffset;
        _loads = new(table.Calls.Bound(), table.Topic);
        _isIndexed = false;
    }

    /// <param name="keys">The streams.</param>
    /// <param name="events">Their latest events. Null for background work, which must not displace the cache's streams.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<TableLoad<T>> LoadAsync(List<string> keys, IReadOnlyList<Event>? events, CancellationToken cancellation)
    {
        if (keys.Count == 0)
        {
            return new([], Offset: 0);
        }

        // A long backlog needs each stream only once, and would displace the streams of commands from the cache.
        var isBacklog = events is [.., var last] && _foldsAfter - last.Offset > table.MaxBatchEvents;
        var isCached = mayShareStates && events is not null && !isBacklog;
        if (isCached && events![0].Offset > _foldsAfter && _loads.TryFold(keys, events) is { } folded)
        {
            return WithoutDeleted(folded);
        }

        if (!_isIndexed && await table.Cluster.Topics.GetAsync(table.Topic, cancellation) is { Options.IndexByKey: not true })
        {
            // A plain publish or an outbox has written the first event. A topic with retention refuses this change.
            await table.Cluster.Topics.UpdateAsync(table.Topic, new() { IndexByKey = true }, cancellationToken: cancellation);
        }

        var load = await _loads.LoadAsync(keys, isCached, cancellation);
        LoadedThrough = Math.Max(LoadedThrough, load.Offset);
        _isIndexed |= load.Rows.Exists(row => row.Version > 0);
        return WithoutDeleted(load);
    }

    /// <summary>Applies <c>DeleteRowWhen</c>.</summary>
    public TableLoad<T> WithoutDeleted(TableLoad<T> load) => load with { Rows = load.Rows.ConvertAll(row => Decide(row, load.Offset)) };

    private LoadedRow<T> Decide(LoadedRow<T> row, long loadedThrough)
    {
        try
        {
            if (row.State is null || table.HasRow(row.State))
            {
                return row;
            }
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            var reason = $"the condition of DeleteRowWhen throws {cause.GetType().Name}: {cause.Message}";
            return row with { State = null, Failure = new InvalidOperationException(reason) };
        }

        DeletedThrough = Math.Max(DeletedThrough, row.Offset > 0 ? row.Offset : loadedThrough);
        return row with { State = null };
    }
}
