using System.Collections.Concurrent;

namespace ActorCluster;

/// <summary>
/// Shares <c>actorcluster.memory.buffer-bytes</c> among a node's replicas, for their logs and caches. One replica may use all of it. When
/// they use more together, the large ones drop their caches and write a snapshot, which also empties the store's write buffers.
/// Thread-safe.
/// </summary>
internal sealed class BufferBudget(long maxBytes)
{
    public const string Refusal = "the logs of this node's spaces grow faster than snapshots free them (actorcluster.memory.buffer-bytes): "
        + "nothing was applied; repeat it later";

    /// <summary>A snapshot leaves a short tail, so freeing less is not worth one.</summary>
    private const long MinShareBytes = 384 << 10;

    private readonly ConcurrentDictionary<NodeView, Action> _releases = [];
    private long _bytes;
    private int _count;

    /// <summary>The buffers of a single log are bounded by its own settings.</summary>
    private bool IsExceeded => Volatile.Read(ref _bytes) > maxBytes && Volatile.Read(ref _count) > 1;

    /// <summary>A snapshot frees too little of a shorter log.</summary>
    public static bool IsWorthSnapshot(NodeView view) => view.Member.LogBytes > MinShareBytes / 4;

    /// <param name="view">A replica's use.</param>
    /// <param name="release">Asks the replica to free its buffers. It must not block.</param>
    public void Add(NodeView view, Action release)
    {
        _releases[view] = release;
        Interlocked.Increment(ref _count);
    }

    public void Remove(NodeView view)
    {
        _releases.TryRemove(view, out _);
        Interlocked.Decrement(ref _count);
        Report(view);
    }

    /// <summary>Takes a replica's current use. Its log counts twice, because the state has a copy of the newest events.</summary>
    public void Report(NodeView view)
    {
        lock (view.Heap)
        {
            var bytes = _releases.ContainsKey(view) ? (2 * view.Member.LogBytes) + view.CacheBytes : 0;
            Interlocked.Add(ref _bytes, bytes - view.BufferBytes);
            view.BufferBytes = bytes;
        }

        if (IsExceeded)
        {
            foreach (var (_, release) in _releases.Where(each => IsLarge(each.Key)))
            {
                release();
            }
        }
    }

    /// <summary>Whether a replica must pause its writes, because snapshots do not keep up. Those that use little go on.</summary>
    public bool IsOverrunBy(NodeView view) => Volatile.Read(ref _bytes) / 2 > maxBytes && IsLarge(view);

    /// <summary>Those that are not large use at most half of the budget together.</summary>
    public bool IsLarge(NodeView view) =>
        IsExceeded && view.BufferBytes > Math.Max(MinShareBytes, maxBytes / 2 / Math.Max(1, Volatile.Read(ref _count)));
}
