using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>Loads the streams of one step of an aggregate's table. Short streams share a request.</summary>
internal sealed class TableLoads<T>(ClusterCalls calls, string topic)
    where T : class
{
    /// <summary>Streams of several pages need further requests.</summary>
    private const int MaxParallelLoads = 16;

    /// <returns>The streams, and an offset up to which they all have the topic's events.</returns>
    public async Task<(List<LoadedStream<T?>> Streams, long Offset)> LoadAsync(List<string> keys, CancellationToken cancellation)
    {
        var snapshot = new StreamSnapshots<T>(calls).Name;
        List<LoadedStream<T?>> streams = [];
        var offset = long.MaxValue;
        while (streams.Count < keys.Count)
        {
            var remaining = keys[streams.Count..];
            var (pages, lastOffset) = await new StreamPages(calls).ReadManyAsync(topic, remaining, snapshot, cancellation)
                .ConfigureAwait(false);
            offset = Math.Min(offset, lastOffset);
            foreach (var some in remaining.Zip(pages).Chunk(MaxParallelLoads))
            {
                var folds = some.Select(each => FoldAsync(each.First, each.Second, cancellation));
                streams.AddRange(await Task.WhenAll(folds).ConfigureAwait(false));
            }
        }

        return (streams, offset);
    }

    public async Task<LoadedStream<T?>> FoldAsync(string key, StreamResponse first, CancellationToken cancellation)
    {
        try
        {
            return await new AggregateLoader<T>(calls, topic, key).LoadAsync(first, cancellation).ConfigureAwait(false);
        }
        catch (Exception cause) when (!cancellation.IsCancellationRequested)
        {
            throw new InvalidOperationException($"stream '{key}' of topic '{topic}' cannot be loaded: {cause.Message}", cause);
        }
    }
}
