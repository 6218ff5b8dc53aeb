using System.Collections.ObjectModel;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Aggregates;

/// <summary>Folds one stream into an aggregate: from its cached state if the node confirms that, or else from its snapshot.</summary>
internal sealed class AggregateLoader<T>(ClusterCalls calls, string topic, string key)
    where T : class
{
    private readonly AggregateCache _cache = calls.State.Get<AggregateCache>();
    private readonly AggregateKey _key = AggregateKey.Of<T>(calls, topic, key);
    private readonly StreamPages _pages = new(calls);
    private readonly StreamSnapshots<T> _snapshots = new(calls);

    /// <summary>See <see cref="WantedStream.Claim"/>.</summary>
    public TimeSpan? Claim { get; init; }

    /// <summary>Whether the decision that loads has run before.</summary>
    public bool IsRepeated { get; init; }

    /// <inheritdoc cref="WantedStream.Requests"/>
    public IEnumerable<string>? Requests { get; init; }

    /// <summary>After a load: whether the stream had each of those IDs at the loaded version.</summary>
    public IReadOnlyDictionary<string, bool> KnownRequests { get; private set; } = ReadOnlyDictionary<string, bool>.Empty;

    /// <summary>The last version to fold; null for all.</summary>
    public long? ThroughVersion { get; init; }

    /// <summary>The latest time to fold; null for all.</summary>
    public DateTimeOffset? ThroughTime { get; init; }

    /// <summary>Whether the result enters the cache. An earlier state never does.</summary>
    public bool IsCached
    {
        get => field && ThroughVersion is null && ThroughTime is null;
        init;
    } = true;

    /// <summary>The cached state, unless it is later than the wanted one.</summary>
    public FoldedStream<T>? FindCached() => _cache.Find<T>(_key) is { } found && !IsBeyond(found.Version, found.LatestAt) ? found : null;

    public async Task<LoadedStream<T?>> LoadAsync(CancellationToken cancellation)
    {
        var (stream, state) = await ReadAsync(cancellation).ConfigureAwait(false);
        return new(topic, key, stream.Version, state);
    }

    /// <summary>An application's load of the latest state. A handler's load stores snapshots, and protects the handler's commit.</summary>
    public async Task<LoadedStream<T?>> LoadCurrentAsync(CancellationToken cancellation)
    {
        var (stream, state) = await ReadAsync(cancellation).ConfigureAwait(false);
        if (HandlerLoads.In(calls.Space) is { } loads)
        {
            stream = await SnapshotIfDueAsync(stream, cancellation).ConfigureAwait(false);
            loads.Loaded(topic, key, stream.Version);
        }

        return new(topic, key, stream.Version, state);
    }

    /// <summary>Loads the latest state, and stores a snapshot if one is due.</summary>
    public async Task<(FoldedStream<T> Stream, T? State)> LoadForUpdateAsync(CancellationToken cancellation)
    {
        var (stream, state) = await ReadAsync(cancellation).ConfigureAwait(false);
        return (await SnapshotIfDueAsync(stream, cancellation).ConfigureAwait(false), state);
    }

    /// <summary>As <see cref="LoadForUpdateAsync"/>, from a first page that was read together with those of other streams.</summary>
    public async Task<(FoldedStream<T> Stream, T? State)> ContinueForUpdateAsync(
        FoldedStream<T>? cached, StreamResponse first, CancellationToken cancellation)
    {
        var (stream, state) = await ContinueAsync(cached, first, cancellation).ConfigureAwait(false);
        return (await SnapshotIfDueAsync(stream, cancellation).ConfigureAwait(false), state);
    }

    /// <summary>Continues a load from its first page.</summary>
    /// <param name="cached">The state that the request has named.</param>
    /// <param name="first">The response.</param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<(FoldedStream<T> Stream, T? State)> ContinueAsync(
        FoldedStream<T>? cached, StreamResponse first, CancellationToken cancellation)
    {
        if (first.Version > 0 && IsCached)
        {
            AggregateMetrics.Loaded(typeof(T), isHit: first.IsContinuation);
        }

        var fold = await FoldAsync(cached, first, IsCached ? FoldPurpose.Keep : FoldPurpose.Read, cancellation).ConfigureAwait(false);
        return (Finish(fold, cached), fold.State);
    }

    /// <summary>Ends a fold of stored events, and caches its result.</summary>
    public FoldedStream<T> Finish(Fold<T> fold, FoldedStream<T>? replaced)
    {
        var stream = fold.Finish();
        if (IsCached)
        {
            _cache.Put(_key, stream, replaced);
        }

        return stream;
    }

    /// <summary>A fold with a state of its own. If the state was not kept, the stream is read again.</summary>
    public async ValueTask<Fold<T>> BeginAfterAsync(FoldedStream<T> stream, FoldPurpose purpose, CancellationToken cancellation)
    {
        if (stream.Kept is not null)
        {
            return new(calls, stream, purpose);
        }

        var earlier = new AggregateLoader<T>(calls, topic, key) { ThroughVersion = stream.Version };
        return await earlier.FoldAnewAsync(FoldPurpose.Read, cancellation).ConfigureAwait(false);
    }

    private async Task<(FoldedStream<T> Stream, T? State)> ReadAsync(CancellationToken cancellation)
    {
        var cached = FindCached();
        var wanted = new WantedStream(key, cached, Claim) { Requests = Requests };
        var first = await _pages.ReadFirstAsync(topic, wanted, _snapshots.Name, cancellation).ConfigureAwait(false);
        if (Claim is not null)
        {
            UnreadStates.Of(calls).NoteRead<T>(calls, cached, first, IsRepeated);
        }

        return await ContinueAsync(cached, first, cancellation).ConfigureAwait(false);
    }

    /// <summary>A shared state has no twin, so the events since the last snapshot are folded again.</summary>
    private async ValueTask<FoldedStream<T>> SnapshotIfDueAsync(FoldedStream<T> stream, CancellationToken cancellation)
    {
        if (!StreamSnapshots<T>.IsDue(stream))
        {
            return stream;
        }

        var fold = await FoldAnewAsync(FoldPurpose.Snapshot, cancellation).ConfigureAwait(false);
        await _snapshots.SaveAsync(topic, key, fold, cancellation).ConfigureAwait(false);
        var tried = stream with { EventsSinceSnapshot = 0 };
        _cache.Put(_key, tried, replaced: stream);
        return tried;
    }

    private async Task<Fold<T>> FoldAnewAsync(FoldPurpose purpose, CancellationToken cancellation)
    {
        var first = await _pages.ReadFirstAsync(topic, new(key), _snapshots.Name, cancellation).ConfigureAwait(false);
        return await FoldAsync(cached: null, first, purpose, cancellation).ConfigureAwait(false);
    }

    private async ValueTask<Fold<T>> FoldAsync(
        FoldedStream<T>? cached, StreamResponse page, FoldPurpose purpose, CancellationToken cancellation)
    {
        if (StartOf(page, cached) is not { } start)
        {
            start = FoldedStream<T>.Empty;
            var whole = new WantedStream(key) { Requests = page.Requests.Keys };
            page = await _pages.ReadFirstAsync(topic, whole, snapshot: null, cancellation).ConfigureAwait(false);
        }

        // The fold for a snapshot looks nothing up, and is not the loaded one.
        KnownRequests = page.Requests.Count > 0 ? page.Requests : KnownRequests;
        if (ThroughVersion > page.Version)
        {
            throw new ActorClusterException(ErrorCodes.NotFound, $"the stream has no version {ThroughVersion}: it is at {page.Version}");
        }

        var fold = new Fold<T>(calls, start with { LogId = page.LogId }, purpose);
        var isWhole = page.Next is null
            ? await ApplyAsync(fold, page.Events, cancellation).ConfigureAwait(false)
            : await ApplyPagesAsync(fold, page, cancellation).ConfigureAwait(false);

        // An erasure is a version without an event.
        fold.Version = ThroughVersion ?? (isWhole ? page.Version : fold.Version);
        return fold;
    }

    /// <returns>Null if the page begins after a snapshot that cannot be used.</returns>
    private FoldedStream<T>? StartOf(StreamResponse page, FoldedStream<T>? cached)
    {
        if (page.Snapshot is not { } snapshot)
        {
            return page.IsContinuation ? cached : FoldedStream<T>.Empty;
        }

        return _snapshots.Restore(snapshot) is { } restored && !IsBeyond(restored.Version, restored.LatestAt) ? restored : null;
    }

    /// <returns>Whether all events were applied.</returns>
    private async Task<bool> ApplyPagesAsync(Fold<T> fold, StreamResponse first, CancellationToken cancellation)
    {
        await foreach (var events in _pages.FollowAsync(StreamPages.PathOf(topic, key), first, cancellation).ConfigureAwait(false))
        {
            if (!await ApplyAsync(fold, events, cancellation).ConfigureAwait(false))
            {
                return false;
            }
        }

        return true;
    }

    /// <inheritdoc cref="ApplyPagesAsync"/>
    private async ValueTask<bool> ApplyAsync(Fold<T> fold, StreamEvent[] events, CancellationToken cancellation)
    {
        var require = EventGuard.Of(calls).Require;
        foreach (var each in events)
        {
            if (IsBeyond(each.Version, each.OriginalAt))
            {
                return false;
            }

            await (require?.Invoke(topic, each, cancellation) ?? default).ConfigureAwait(false);
            fold.Apply(each);
        }

        return true;
    }

    private bool IsBeyond(long version, DateTimeOffset at) => version > ThroughVersion || at > ThroughTime;
}
