using System.Runtime.CompilerServices;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Aggregates;

/// <summary>A stream's state at one version.</summary>
/// <param name="Version">The version.</param>
/// <param name="Make">
/// Returns an object for one reader. A state that can be neither copied nor kept as its events has only one, which the next event changes.
/// </param>
internal readonly record struct PassedState(long Version, Func<object?> Make);

/// <summary>Reads the states that a stream has had since a version, with one fold.</summary>
internal sealed class StreamStates<T>(ClusterCalls calls, string topic, string key)
    where T : class
{
    private readonly AggregateCache _cache = calls.State.Get<AggregateCache>();
    private readonly AggregateKey _ofLatest = AggregateKey.Of<T>(calls, topic, key);
    private readonly StreamPages _pages = new(calls);
    private readonly StreamSnapshots<T> _snapshots = new(calls);

    /// <summary>A client's own updates take its cached state beyond the wanted one. The last read's state then has this entry.</summary>
    private AggregateKey OfLastRead => _ofLatest with { Class = typeof(StreamStates<T>) };

    /// <summary>The state after each later event or erasure, oldest first. The last one is always the current state.</summary>
    /// <param name="seen">Null for only the current state.</param>
    /// <param name="cancellation">Gives up.</param>
    public IAsyncEnumerable<PassedState> ReadAsync(long? seen, CancellationToken cancellation) =>
        seen is null ? ReadCurrentAsync(cancellation) : ReadAfterAsync(seen.Value, cancellation);

    private static PassedState StateOf(FoldedStream<T> stream, T? folded) =>
        new(stream.Version, stream.Kept is { } kept ? kept.Make : () => folded);

    private async IAsyncEnumerable<PassedState> ReadCurrentAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var loader = new AggregateLoader<T>(calls, topic, key);
        var (stream, state) = await AwaitedTopics.ReadAsync(calls, topic, () => loader.LoadForUpdateAsync(cancellation), cancellation)
            .ConfigureAwait(false);
        yield return StateOf(stream, state);
    }

    private async IAsyncEnumerable<PassedState> ReadAfterAsync(long seen, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var latest = _cache.Find<T>(_ofLatest);
        var isOvertaken = latest?.Version > seen + 1;
        var cached = isOvertaken ? _cache.Find<T>(OfLastRead) : latest;
        var usable = cached?.Version <= seen + 1 ? cached : null;
        var (stream, first) = await AwaitedTopics.ReadAsync(calls, topic, () => BeginAsync(usable, seen, cancellation), cancellation)
            .ConfigureAwait(false);
        long? shown = null;
        if (stream.Version > seen)
        {
            shown = stream.Version;
            yield return StateOf(stream, folded: null);
        }
        else if (stream.Version == 0 && first.Events is [{ Version: var afterErasure }, ..] && afterErasure - 1 > seen)
        {
            yield return new(afterErasure - 1, static () => null);
        }

        Fold<T>? fold = null;
        await foreach (var events in _pages.FollowAsync(StreamPages.PathOf(topic, key), first, cancellation).ConfigureAwait(false))
        {
            foreach (var each in events)
            {
                fold ??= new(calls, stream, FoldPurpose.Keep);
                await (EventGuard.Of(calls).Require?.Invoke(topic, each, cancellation) ?? default).ConfigureAwait(false);
                fold.Apply(each);
                if (each.Version > seen)
                {
                    stream = fold.Finish();
                    shown = each.Version;
                    yield return StateOf(stream, fold.State);
                    fold = stream.IsKept ? null : fold; // A kept state may be the fold's own object.
                }
            }
        }

        // An erasure is a version without an event.
        stream = (fold?.Finish() ?? stream) with { Version = first.Version };
        _cache.Put(isOvertaken ? OfLastRead : _ofLatest, stream, replaced: cached);
        if (shown != stream.Version)
        {
            yield return StateOf(stream, fold?.State);
        }
    }

    /// <summary>The latest state from which the first wanted one can be reached, and the page after it.</summary>
    private async Task<(FoldedStream<T> Start, StreamResponse First)> BeginAsync(
        FoldedStream<T>? cached, long seen, CancellationToken cancellation)
    {
        var first = await _pages.ReadFirstAsync(topic, new(key, cached), _snapshots.Name, cancellation).ConfigureAwait(false);
        if (first.Snapshot is { } snapshot)
        {
            if (_snapshots.Restore(snapshot) is { } restored && restored.Version <= seen + 1)
            {
                return (restored with { LogId = first.LogId }, first);
            }

            first = await _pages.ReadFirstAsync(topic, new(key, cached), snapshot: null, cancellation).ConfigureAwait(false);
        }

        return ((first.IsContinuation ? cached! : FoldedStream<T>.Empty) with { LogId = first.LogId }, first);
    }
}
