namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>
/// A client's recently used aggregates, up to an estimated size. An entry is only a place to start from: each load names it to the node,
/// which confirms it or sends the stream from its beginning. A decision that skips its load names it in a condition of its commit.
/// So the cache needs no invalidation. Thread-safe.
/// </summary>
internal sealed class AggregateCache
{
    private const long DefaultMaxBytes = 32 << 20;
    private const int BytesBesideState = 320;

    private readonly Lock _gate = new();
    private readonly Dictionary<AggregateKey, LinkedListNode<Entry>> _byKey = [];

    /// <summary>The least recently used entry is first.</summary>
    private readonly LinkedList<Entry> _byUse = [];

    public long MaxBytes { get; set; } = DefaultMaxBytes;

    public long Bytes { get; private set; }

    public FoldedStream<T>? Find<T>(AggregateKey key)
        where T : class
    {
        lock (_gate)
        {
            if (!_byKey.TryGetValue(key, out var node))
            {
                return null;
            }

            _byUse.Remove(node);
            _byUse.AddLast(node);
            return (FoldedStream<T>)node.Value.Stream;
        }
    }

    /// <param name="key">The stream.</param>
    /// <param name="stream">Its state, of stored events only.</param>
    /// <param name="replaced">The entry that the load began with. Any other gives way only to a later event of the same log.</param>
    public void Put(AggregateKey key, FoldedStream stream, FoldedStream? replaced)
    {
        lock (_gate)
        {
            if (_byKey.TryGetValue(key, out var node))
            {
                var present = node.Value.Stream;
                if (!ReferenceEquals(present, replaced) && present.LogId == stream.LogId && present.Offset >= stream.Offset)
                {
                    return;
                }

                Remove(node);
            }

            var bytes = stream.Bytes + BytesBesideState + (sizeof(char) * key.Key.Length);
            if (stream.MayBeContinued && bytes <= MaxBytes)
            {
                Add(new(key, stream, bytes));
            }
        }
    }

    private void Add(Entry entry)
    {
        _byKey.Add(entry.Key, _byUse.AddLast(entry));
        Bytes += entry.Bytes;
        while (Bytes > MaxBytes && _byUse.First is { } oldest)
        {
            Remove(oldest);
            AggregateMetrics.Evicted(oldest.Value.Key.Class);
        }
    }

    private void Remove(LinkedListNode<Entry> node)
    {
        _byKey.Remove(node.Value.Key);
        _byUse.Remove(node);
        Bytes -= node.Value.Bytes;
    }

    private readonly record struct Entry(AggregateKey Key, FoldedStream Stream, long Bytes);
}
