using System.Runtime.CompilerServices;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Aggregates;

/// <summary>
/// One loop over <c>WatchAsync</c>. A subscription to the key says when the stream has news. The events are then read from the stream,
/// because only that read confirms the state before them: an erasure leaves no event in a subscription.
/// </summary>
internal sealed class AggregateWatch<T>(ClusterCalls calls, string topic, string key)
    where T : class
{
    private readonly AggregateLoader<T> _loader = new(calls, topic, key);
    private readonly StreamPages _pages = new(calls);
    private FoldedStream<T> _stream = FoldedStream<T>.Empty;

    /// <summary>The application has seen all of the key's events up to this offset.</summary>
    private long _seenOffset;

    public async IAsyncEnumerable<LoadedStream<T?>> FollowAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        yield return await AwaitedTopics.ReadAsync(calls, topic, () => LoadAsync(cancellation), cancellation).ConfigureAwait(false);
        await foreach (var news in SubscribeAsync(cancellation).ConfigureAwait(false))
        {
            if (news.Offset <= _seenOffset)
            {
                continue;
            }

            await foreach (var next in ReadNewsAsync(cancellation).ConfigureAwait(false))
            {
                yield return next;
            }
        }
    }

    private async Task<LoadedStream<T?>> LoadAsync(CancellationToken cancellation)
    {
        var cached = _loader.FindCached();
        var snapshot = new StreamSnapshots<T>(calls).Name;
        var (pages, lastOffset) = await _pages.ReadManyAsync(topic, [new(key, cached)], snapshot, cancellation).ConfigureAwait(false);
        var (stream, state) = await _loader.ContinueAsync(cached, pages[0], cancellation).ConfigureAwait(false);
        _stream = stream;
        _seenOffset = Math.Max(lastOffset, stream.Offset);
        return new(topic, key, stream.Version, state);
    }

    private IAsyncEnumerable<P.Event> SubscribeAsync(CancellationToken cancellation)
    {
        return TopicStream<P.Event>.FollowAsync(calls, _seenOffset + 1, OpenAsync, cancellation);

        Task<TopicStream<P.Event>> OpenAsync(NodeCalls node, long first) =>
            TopicStream<P.Event>.OpenAsync(node, new() { Topic = topic, FromOffset = first, Key = key }, each => each, cancellation);
    }

    /// <summary>If the node does not confirm the state, it sends the stream from its beginning.</summary>
    private async IAsyncEnumerable<LoadedStream<T?>> ReadNewsAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var wanted = new WantedStream(key, _stream.MayBeContinued ? _stream : null);
        var first = await AwaitedTopics
            .ReadAsync(calls, topic, () => _pages.ReadFirstAsync(topic, wanted, snapshot: null, cancellation), cancellation)
            .ConfigureAwait(false);
        Fold<T>? fold = first.IsContinuation ? null : new(calls, FoldedStream<T>.Empty with { LogId = first.LogId }, FoldPurpose.Keep);
        await foreach (var events in _pages.FollowAsync(StreamPages.PathOf(topic, key), first, cancellation).ConfigureAwait(false))
        {
            foreach (var each in events)
            {
                fold ??= await _loader.BeginAfterAsync(_stream, FoldPurpose.Keep, cancellation).ConfigureAwait(false);
                await (EventGuard.Of(calls).Require?.Invoke(topic, each, cancellation) ?? default).ConfigureAwait(false);
                fold.Apply(each);
                if (each.Offset > _seenOffset)
                {
                    _stream = fold.Finish();
                    _seenOffset = each.Offset;
                    yield return new(topic, key, _stream.Version, fold.State);
                    fold = null; // The application has its object now.
                }
            }
        }
    }
}
