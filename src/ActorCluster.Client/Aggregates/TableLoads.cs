using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Aggregates;

/// <param name="Key">The stream's key.</param>
/// <param name="Version">Its version.</param>
/// <param name="State">Null if the stream is empty or has failed. An immutable state is shared with other callers.</param>
/// <param name="Failure">Why the stream cannot be folded; null if it can.</param>
internal sealed record LoadedRow<T>(string Key, long Version, T? State, Exception? Failure)
    where T : class
{
    /// <summary>The offset of the stream's last event; 0 if it is not known.</summary>
    public long Offset { get; init; }
}

/// <param name="Rows">In the order of the keys.</param>
/// <param name="Offset">They all have the topic's events up to this offset.</param>
internal sealed record TableLoad<T>(List<LoadedRow<T>> Rows, long Offset)
    where T : class
{
    /// <summary>The stream has no event after this offset.</summary>
    public long OffsetOf(LoadedRow<T> row) => row.Offset > 0 ? row.Offset : Offset;
}

/// <summary>
/// Gives an aggregate's table the states of its rows: by one request for many streams, or by folding the events of its subscription.
/// <para>
/// An event that waits in the subscription may have been erased since, and so may the events of a cached state. So the table replaces this
/// object when it notices an erasure or a deleted topic, and only events after the next load are folded. Any erasure of those is one that
/// the table has yet to notice.
/// </para>
/// </summary>
internal sealed class TableLoads<T>(ClusterCalls calls, string topic)
    where T : class
{
    /// <summary>Streams of several pages need further requests.</summary>
    private const int MaxParallelLoads = 16;

    private const int MaxFoldedEventBytes = 2 << 10;

    private FirstLoad? _first;

    /// <summary>Whether <see cref="TryFold"/> can use a received event's data.</summary>
    public static bool MayFold(Event each) => each is StreamEvent
        && each.RawData.Span.Length + each.Headers.Sum(header => header.Key.Length + header.Value.Length) <= MaxFoldedEventBytes;

    /// <param name="keys">At least one.</param>
    /// <param name="isCached">False reads each stream anew, and leaves the cache alone.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="ActorClusterException">The cluster has failed or refused.</exception>
    public async Task<TableLoad<T>> LoadAsync(List<string> keys, bool isCached, CancellationToken cancellation)
    {
        var bound = calls.Bound();
        var snapshot = new StreamSnapshots<T>(bound).Name;
        List<LoadedRow<T>> rows = [];
        var offset = long.MaxValue;
        while (rows.Count < keys.Count)
        {
            var wanted = keys[rows.Count..].ConvertAll(key => new WantedStream(key, isCached ? LoaderOf(key).FindCached() : null));
            var (pages, lastOffset) = await new StreamPages(bound).ReadManyAsync(topic, wanted, snapshot, cancellation)
                .ConfigureAwait(false);
            _first ??= new(pages[0].LogId, lastOffset);
            offset = Math.Min(offset, lastOffset);
            foreach (var some in wanted.Zip(pages).Chunk(MaxParallelLoads))
            {
                rows.AddRange(await Task.WhenAll(some.Select(each => FoldAsync(each.First, each.Second))).ConfigureAwait(false));
            }
        }

        return new(rows, offset);

        AggregateLoader<T> LoaderOf(string key) => new(bound, topic, key) { IsCached = isCached };

        async Task<LoadedRow<T>> FoldAsync(WantedStream wanted, StreamResponse first)
        {
            try
            {
                var (stream, state) = await LoaderOf(wanted.Key).ContinueAsync((FoldedStream<T>?)wanted.Cached, first, cancellation)
                    .ConfigureAwait(false);
                return new(wanted.Key, stream.Version, state, Failure: null) { Offset = stream.Offset };
            }
            catch (Exception cause) when (IsOfStream(cause) && !cancellation.IsCancellationRequested)
            {
                return Failed(wanted.Key, first.Version, cause);
            }
        }
    }

    /// <summary>Folds a batch of the subscription into the cached states, without a request.</summary>
    /// <param name="keys">The keys whose rows lack an event of the batch.</param>
    /// <param name="batch">The events, in order.</param>
    /// <returns>Null if the streams must be loaded.</returns>
    public TableLoad<T>? TryFold(List<string> keys, IReadOnlyList<Event> batch)
    {
        if (_first is not { } first || keys.Count == 0 || batch[0].Offset <= first.Offset)
        {
            return null;
        }

        // One stream that must be loaded would waste the folds of all others.
        var byKey = batch.ToLookup(each => each.Key);
        List<Continuation> continuations = [];
        foreach (var key in keys)
        {
            if (TryContinue(key, [.. byKey[key]], first) is not { } continuation)
            {
                return null;
            }

            continuations.Add(continuation);
        }

        return new(continuations.ConvertAll(FoldRow), batch[^1].Offset);
    }

    /// <summary>The application's code and data can throw anything. A key can be too long for a later page's request.</summary>
    private static bool IsOfStream(Exception cause) =>
        cause is ActorClusterException { Code: ErrorCodes.TooLarge } or not (ActorClusterException or OutOfMemoryException);

    private Continuation? TryContinue(string key, List<Event> events, FirstLoad first)
    {
        if (events.Count == 0 || !events.TrueForAll(each => each is StreamEvent))
        {
            return null;
        }

        var loader = new AggregateLoader<T>(calls, topic, key);
        var cached = loader.FindCached();
        var isTrusted = cached?.LogId == first.LogId && cached.Offset > first.Offset && cached.Offset <= events[^1].Offset;
        var start = isTrusted ? cached! : FoldedStream<T>.Empty with { LogId = first.LogId };
        var later = events.Cast<StreamEvent>().Where(each => each.Offset > start.Offset).ToList();

        // An erasure is a version without an event, so it leaves a gap.
        var hasGap = later.Where((each, index) => each.Version != start.Version + index + 1).Any();
        return hasGap ? null : new(key, loader, start, later);
    }

    private LoadedRow<T> FoldRow(Continuation continuation)
    {
        var (key, loader, start, later) = continuation;
        try
        {
            var fold = new Fold<T>(calls, start, FoldPurpose.Keep);
            later.ForEach(fold.Apply);
            return new(key, loader.Finish(fold, replaced: start).Version, fold.State, Failure: null);
        }
        catch (Exception cause) when (IsOfStream(cause))
        {
            return Failed(key, start.Version + later.Count, cause);
        }
    }

    private LoadedRow<T> Failed(string key, long version, Exception cause) =>
        new(key, version, State: null, new InvalidOperationException(
            $"stream '{key}' of topic '{topic}' cannot be loaded: {cause.Message}", cause));

    private sealed record FirstLoad(ulong LogId, long Offset);

    private sealed record Continuation(string Key, AggregateLoader<T> Loader, FoldedStream<T> Start, List<StreamEvent> Later);
}
