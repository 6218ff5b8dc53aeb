using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>Folds one stream into an aggregate, from its snapshot if it has a usable one.</summary>
internal sealed class AggregateLoader<T>(ClusterCalls calls, string topic, string key)
    where T : class
{
    private readonly AggregateType<T> _type = AggregateType<T>.Instance;
    private readonly StreamPages _pages = new(calls);
    private readonly StreamSnapshots<T> _snapshots = new(calls);

    public ReadLevel? Level { get; init; }

    /// <summary>The last version to fold; null for all.</summary>
    public long? ThroughVersion { get; init; }

    /// <summary>The latest time to fold; null for all.</summary>
    public DateTimeOffset? ThroughTime { get; init; }

    public async Task<LoadedStream<T?>> LoadAsync(CancellationToken cancellation) =>
        ResultOf(await FoldAsync(hasTwin: false, cancellation).ConfigureAwait(false));

    /// <summary>Continues a load whose first page was read with those of other streams.</summary>
    public async Task<LoadedStream<T?>> LoadAsync(StreamResponse first, CancellationToken cancellation)
    {
        var fold = await FoldAsync(first, hasTwin: false, cancellation).ConfigureAwait(false);
        return new(topic, key, fold.Version, fold.State);
    }

    /// <summary>An application's load of the latest state. A handler's load stores snapshots, and protects the handler's commit.</summary>
    public async Task<LoadedStream<T?>> LoadCurrentAsync(CancellationToken cancellation)
    {
        if (HandlerLoads.In(calls.Space) is not { } loads)
        {
            return await LoadAsync(cancellation).ConfigureAwait(false);
        }

        var fold = await FoldAndSnapshotAsync(first: null, cancellation).ConfigureAwait(false);
        loads.Loaded(topic, key, fold.Version);
        return ResultOf(fold);
    }

    /// <summary>Folds the state and its twin, and stores a snapshot if one is due.</summary>
    public async Task<Fold<T>> LoadForUpdateAsync(CancellationToken cancellation)
    {
        var fold = await FoldAsync(hasTwin: true, cancellation).ConfigureAwait(false);
        if (!IsSnapshotDue(fold))
        {
            return fold;
        }

        // A commit that folded this page again would store the snapshot again.
        fold.OnlyPage = null;
        var isIntact = await _snapshots.SaveAsync(topic, key, fold, cancellation).ConfigureAwait(false);
        return isIntact ? fold : await FoldAsync(hasTwin: true, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Applies events before they are appended, read as later loads will read them. An event that fails here would make the stream
    /// unloadable. Their offsets are 0 and their times are estimates.
    /// </summary>
    public T? ApplyNew(T? state, long version, IEnumerable<NewEvent> events)
    {
        foreach (var each in events)
        {
            var sent = EventWire.WireOf(each.With(calls.Values), copies: false);
            var stored = EventWire.StoredOf(sent, calls.Time.GetUtcNow());
            state = _type.Apply(state, new StreamEvent(stored, ++version) { Values = calls.Values });
        }

        return state;
    }

    /// <summary>Throws what loading would throw after these events were appended at a version.</summary>
    public async Task VerifyAsync(long version, LoadedPage? source, List<NewEvent> events, CancellationToken cancellation)
    {
        if (events.Count == 0)
        {
            return;
        }

        // The application can copy a loaded stream with another key or version.
        var isOfStream = source?.Topic == topic && source.Key == key && source.Page.Version == version;
        var page = isOfStream ? source!.Page : null;

        // The caller's own object cannot serve: it may have been changed, and must not be.
        var fold = version == 0 ? Fold<T>.Empty(hasTwin: false) : await FoldAndSnapshotAsync(page, cancellation).ConfigureAwait(false);

        // At another version, the cluster refuses the append or recognizes it as a repeat.
        if (fold.Version == version)
        {
            ApplyNew(fold.State, version, events);
        }
    }

    private LoadedStream<T?> ResultOf(Fold<T> fold) => new(topic, key, fold.Version, fold.State)
    {
        Origin = calls.Origin,
        Source = new(fold.OnlyPage is { } page ? new(topic, key, page) : null),
    };

    private bool IsSnapshotDue(Fold<T> fold) => _type.SnapshotEvery > 0 && fold.Count >= _type.SnapshotEvery && fold.State is not null;

    /// <summary>Only a snapshot needs the twin, so most calls fold each event once.</summary>
    private async Task<Fold<T>> FoldAndSnapshotAsync(StreamResponse? first, CancellationToken cancellation)
    {
        var fold = await FoldAsync(first, hasTwin: false, cancellation).ConfigureAwait(false);
        return IsSnapshotDue(fold) ? await LoadForUpdateAsync(cancellation).ConfigureAwait(false) : fold;
    }

    private Task<Fold<T>> FoldAsync(bool hasTwin, CancellationToken cancellation) => FoldAsync(first: null, hasTwin, cancellation);

    private async Task<Fold<T>> FoldAsync(StreamResponse? first, bool hasTwin, CancellationToken cancellation)
    {
        var page = first ?? await _pages.ReadFirstAsync(topic, key, _snapshots.Name, Level, cancellation).ConfigureAwait(false);
        var fold = page.Snapshot is { } snapshot ? _snapshots.Restore(snapshot, hasTwin) : Fold<T>.Empty(hasTwin);
        if (fold is null || (page.Snapshot is not null && IsBeyond(fold.Version, fold.LatestAt)))
        {
            fold = Fold<T>.Empty(hasTwin);
            page = await _pages.ReadFirstAsync(topic, key, snapshot: null, Level, cancellation).ConfigureAwait(false);
        }

        if (ThroughVersion > page.Version)
        {
            throw new ActorClusterException(ErrorCodes.NotFound, $"the stream has no version {ThroughVersion}: it is at {page.Version}");
        }

        var isWhole = page.Next is null ? Apply(fold, page.Events) : await ApplyPagesAsync(fold, page, cancellation).ConfigureAwait(false);

        // An erasure is a version without an event.
        fold.Version = ThroughVersion ?? (isWhole ? page.Version : fold.Version);
        fold.OnlyPage = page.Next is null ? page : null;
        return fold;
    }

    /// <returns>Whether all events were applied.</returns>
    private async Task<bool> ApplyPagesAsync(Fold<T> fold, StreamResponse first, CancellationToken cancellation)
    {
        await foreach (var events in _pages.FollowAsync(StreamPages.PathOf(topic, key), first, cancellation).ConfigureAwait(false))
        {
            if (!Apply(fold, events))
            {
                return false;
            }
        }

        return true;
    }

    /// <inheritdoc cref="ApplyPagesAsync"/>
    private bool Apply(Fold<T> fold, StreamEvent[] events)
    {
        foreach (var each in events)
        {
            if (IsBeyond(each.Version, each.At))
            {
                return false;
            }

            fold.Apply(each);
        }

        return true;
    }

    private bool IsBeyond(long version, DateTimeOffset at) => version > ThroughVersion || at > ThroughTime;
}
