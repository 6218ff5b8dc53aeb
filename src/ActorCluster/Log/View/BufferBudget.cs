using System.Collections.Concurrent;

namespace ActorCluster.View;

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

    private readonly ConcurrentDictionary<Share, bool> _shares = [];
    private long _bytes;
    private int _count;

    /// <summary>The buffers of a single log are bounded by its own settings.</summary>
    private bool IsExceeded => Volatile.Read(ref _bytes) > maxBytes && Volatile.Read(ref _count) > 1;

    private bool IsOverrun => Volatile.Read(ref _bytes) / 2 > maxBytes;

    /// <summary>The shares that are not larger than this use at most half of the budget together.</summary>
    private long FairShareBytes => Math.Max(MinShareBytes, maxBytes / 2 / Math.Max(1, Volatile.Read(ref _count)));

    /// <summary>A snapshot frees too little of a shorter log.</summary>
    public static bool IsWorthSnapshot(long logBytes) => logBytes > MinShareBytes / 4;

    public Share Join()
    {
        var share = new Share(this);
        _shares[share] = true;
        Interlocked.Increment(ref _count);
        return share;
    }

    /// <summary>One replica's use.</summary>
    public sealed class Share(BufferBudget budget)
    {
        private readonly Lock _gate = new();
        private long _bytes;
        private long _cacheBytes;
        private volatile bool _hasLeft;

        /// <summary>Asks the replica to free its buffers. A handler must not block.</summary>
        public event Action? ReleaseNeeded;

        public bool IsLarge => budget.IsExceeded && Volatile.Read(ref _bytes) > budget.FairShareBytes;

        /// <summary>Whether the replica must pause its writes, because snapshots do not keep up. Those that use little go on.</summary>
        public bool IsOverrun => budget.IsOverrun && IsLarge;

        /// <summary>Takes the current use. The log counts twice, because the state has a copy of the newest events.</summary>
        /// <param name="logBytes">The weight of the entries in memory.</param>
        /// <param name="cacheBytes">The size of the state's caches; null if it has not changed.</param>
        public void Report(long logBytes, long? cacheBytes = null)
        {
            lock (_gate)
            {
                _cacheBytes = cacheBytes ?? _cacheBytes;
                var bytes = _hasLeft ? 0 : (2 * logBytes) + _cacheBytes;
                Interlocked.Add(ref budget._bytes, bytes - _bytes);
                _bytes = bytes;
            }

            if (budget.IsExceeded)
            {
                foreach (var (share, _) in budget._shares.Where(each => each.Key.IsLarge))
                {
                    share.ReleaseNeeded?.Invoke();
                }
            }
        }

        public void Leave()
        {
            _hasLeft = true;
            budget._shares.TryRemove(this, out _);
            Interlocked.Decrement(ref budget._count);
            Report(0);
        }
    }
}
