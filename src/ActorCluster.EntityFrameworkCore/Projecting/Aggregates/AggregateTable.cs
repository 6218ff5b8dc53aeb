using ActorCluster.Client;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Keeps a row for each stream of an aggregate. An event, an erasure or a rebuild only says which rows are out of date. Their streams are
/// then loaded as a command loads them, so a row never depends on an earlier row. Loads happen outside the database's transactions.
/// A table that keeps up folds its subscription's events instead.
/// </summary>
internal sealed class AggregateTable<T>(ProjectionSite site) : ProjectionTable(site)
    where T : class
{
    private const int RowsPerStep = 128;

    private readonly ErasureList _erasures = new(site.Cluster, site.Topic);
    private readonly TenantMarker _tenant = new(site);

    /// <summary>Names a second row among the projections, whose position is the last erasure that the table has followed.</summary>
    private readonly string _markerName = $"{site.Name}#erasures";

    private TableLoads<T> _loads = NewLoads(site.Cluster, site.Topic);
    private bool _isIndexed;

    /// <summary>The highest offset that a load has included since the takeover. Too low a value would only cost needless loads.</summary>
    private long _loadedThrough;

    public override int MaxBatchEvents => 1024;

    public override IAsyncEnumerable<Event> SubscribeAsync(long from, CancellationToken cancellation) =>
        ((ActorClusterClient)Cluster).Topics.FollowAsync(Topic, from, cancellation, takesVersions: true);

    /// <summary>A waiting event needs no memory for its data if its stream is loaded anew.</summary>
    public override Event Reduce(Event received) => TableLoads<T>.MayFold(received) ? received : new(new Client.Wire.Topics.Event
    {
        Offset = received.Offset,
        AtUnixMs = received.At.ToUnixTimeMilliseconds(),
        Key = received.Key,
    });

    /// <summary>Only the position is checked against a restored cluster, so a row that is ahead of it is not trusted.</summary>
    public override async Task TakeOverAsync(Guid owner, CancellationToken cancellation)
    {
        _loads = NewLoads(Cluster, Topic);
        _isIndexed = false;
        _loadedThrough = 0;
        await base.TakeOverAsync(owner, cancellation);
        await Database.GetOrAddAsync(Marker, new ProjectionRow { Name = _markerName }, cancellation);
        await _tenant.AddIfMissingAsync(cancellation);
        if (await _tenant.FindSuccessorAsync(cancellation) is { } successor)
        {
            await ChangeAsOwnerAsync(owner, db => ClearForAsync(db, successor, cancellation), cancellation);
        }

        var position = (await ReadAsync(cancellation)).Position;
        await UseRowsAsync(rows => rows.MarkStaleAsync(position, cancellation));
    }

    public override async Task<bool> NeedsClearingAsync(CancellationToken cancellation) =>
        await _tenant.FindSuccessorAsync(cancellation).ConfigureAwait(false) is not null;

    public override async Task<bool> ApplyAsync(Guid owner, long position, IReadOnlyList<Event> events, CancellationToken cancellation)
    {
        var keys = await FindBehindAsync(events, cancellation);
        var write = _loads.TryFold(keys, events) is { } folded ? WriteOf(folded, cancellation) : await LoadAsync(keys, cancellation);
        return await Database.UseAsync(db => AdvanceAsync(db, owner, position, events, () => write(db), cancellation));
    }

    /// <summary>The rows stay until the running instance replaces them.</summary>
    public override Task RebuildAsync(long from, CancellationToken cancellation) => ResetAsync(from - 1, async (db, _) =>
    {
        await new AggregateRows<T>(db).MarkStaleAsync(afterOffset: 0, cancellation).ConfigureAwait(false);
        return null;
    }, cancellation);

    public override async Task<bool> NeedsRefreshAsync(CancellationToken cancellation) =>
        await FindNewErasureAsync(cancellation).ConfigureAwait(false) is not null
        || await HasStaleRowsAsync(cancellation).ConfigureAwait(false);

    public override async Task WaitForRefreshAsync(CancellationToken cancellation)
    {
        if (await FindNewErasureAsync(cancellation).ConfigureAwait(false) is { } erasure)
        {
            // Later erasures must not prolong the wait. After a restore, the marker can begin above the cluster's.
            var before = await ReadMarkerAsync(cancellation).ConfigureAwait(false);
            await Polling.UntilAsync(HasFollowedAsync, cancellation).ConfigureAwait(false);

            async Task<bool> HasFollowedAsync()
            {
                var marker = await ReadMarkerAsync(cancellation).ConfigureAwait(false);
                return (marker != before && marker >= erasure) || await FindNewErasureAsync(cancellation).ConfigureAwait(false) is null;
            }
        }

        await Polling.UntilAsync(async () => !await HasStaleRowsAsync(cancellation).ConfigureAwait(false), cancellation)
            .ConfigureAwait(false);
    }

    public override async Task<bool> RefreshAsync(Guid owner, CancellationToken cancellation)
    {
        if (await FindNewErasureAsync(cancellation) is { } erasure)
        {
            _loads = NewLoads(Cluster, Topic);
            for (var from = ""; from is not null;)
            {
                var page = await _erasures.ReadAsync(from, RowsPerStep, cancellation);
                await ReloadAsync(owner, await UseRowsAsync(rows => rows.FindErasedAsync(page.Streams, cancellation)), cancellation);
                from = page.Next;
            }

            await ChangeAsOwnerAsync(owner, db => SetMarkerAsync(db, erasure, cancellation), cancellation);
        }

        return await ReloadAsync(owner, await UseRowsAsync(rows => rows.FindStaleAsync(RowsPerStep, cancellation)), cancellation);
    }

    /// <summary>The keys whose rows lack one of these events. No row has an event after the last load, so those need no query.</summary>
    private async Task<List<string>> FindBehindAsync(IReadOnlyList<Event> events, CancellationToken cancellation)
    {
        var keyed = events.Where(each => each.Key.Length > 0).ToList();
        var behind = keyed.Where(each => each.Offset > _loadedThrough).Select(each => each.Key).ToHashSet();
        var uncertain = keyed.FindAll(each => !behind.Contains(each.Key));
        if (uncertain.Count > 0)
        {
            behind.UnionWith(await UseRowsAsync(rows => rows.FindBehindAsync(uncertain, cancellation)));
        }

        return [.. behind];
    }

    private async Task ClearForAsync(DbContext db, long tenant, CancellationToken cancellation)
    {
        await new AggregateRows<T>(db).DeleteAllAsync(cancellation);
        await RewindAsync(db, cancellation);
        await SetMarkerAsync(db, erasure: 0, cancellation);
        await _tenant.SetAsync(db, tenant, cancellation);
    }

    /// <returns>Whether any row was written.</returns>
    private async Task<bool> ReloadAsync(Guid owner, List<string> keys, CancellationToken cancellation) =>
        keys.Count > 0 && await ChangeAsOwnerAsync(owner, await LoadAsync(keys, cancellation), cancellation);

    /// <returns>The statements that store the loaded streams.</returns>
    private async Task<Func<DbContext, Task>> LoadAsync(List<string> keys, CancellationToken cancellation)
    {
        if (keys.Count == 0)
        {
            return _ => Task.CompletedTask;
        }

        if (!_isIndexed && await Cluster.Topics.GetAsync(Topic, cancellation) is { Options.IndexByKey: not true })
        {
            // A plain publish or an outbox has written the first event. A topic with retention refuses this change.
            await Cluster.Topics.UpdateAsync(Topic, new() { IndexByKey = true }, cancellationToken: cancellation);
        }

        var load = await _loads.LoadAsync(keys, isCached: true, cancellation);
        _loadedThrough = Math.Max(_loadedThrough, load.Offset);
        _isIndexed = load.Rows.Exists(row => row.Version > 0);
        return WriteOf(load, cancellation);
    }

    private static TableLoads<T> NewLoads(IActorCluster cluster, string topic) => new(((ActorClusterClient)cluster).Calls, topic);

    private Func<DbContext, Task> WriteOf(TableLoad<T> load, CancellationToken cancellation)
    {
        if (load.Rows.Find(row => row.Failure is not null)?.Failure is { } failure)
        {
            throw failure;
        }

        var streams = load.Rows.ConvertAll(row => new LoadedStream<T?>(Topic, row.Key, row.Version, row.State));
        return db => new AggregateRows<T>(db).ReplaceAsync(streams, load.Offset, cancellation);
    }

    private async Task<long?> FindNewErasureAsync(CancellationToken cancellation)
    {
        var last = (await _erasures.ReadAsync(from: "", max: 1, cancellation).ConfigureAwait(false)).LastErasure;
        return last == await ReadMarkerAsync(cancellation).ConfigureAwait(false) ? null : last;
    }

    private async Task<bool> HasStaleRowsAsync(CancellationToken cancellation) =>
        await UseRowsAsync(rows => rows.FindStaleAsync(limit: 1, cancellation)).ConfigureAwait(false) is not [];

    private Task<long> ReadMarkerAsync(CancellationToken cancellation) =>
        Database.UseAsync(db => Marker(db.Rows<ProjectionRow>()).Select(row => row.Position).SingleOrDefaultAsync(cancellation));

    private Task<int> SetMarkerAsync(DbContext db, long erasure, CancellationToken cancellation) =>
        Marker(db.Rows<ProjectionRow>()).ExecuteUpdateAsync(set => set.SetProperty(row => row.Position, erasure), cancellation);

    private IQueryable<ProjectionRow> Marker(IQueryable<ProjectionRow> rows) => rows.Where(row => row.Name == _markerName);

    private Task<TResult> UseRowsAsync<TResult>(Func<AggregateRows<T>, Task<TResult>> use) => Database.UseAsync(db => use(new(db)));
}
