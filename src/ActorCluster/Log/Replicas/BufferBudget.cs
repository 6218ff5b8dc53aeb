using System.Collections.Concurrent;
using ActorCluster.Background;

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

    private readonly ConcurrentDictionary<NodeView, RunningTask> _releases = [];
    private long _bytes;
    private int _count;

    /// <summary>The buffers of a single log are bounded by its own settings.</summary>
    private bool IsExceeded => Volatile.Read(ref _bytes) > maxBytes && Volatile.Read(ref _count) > 1;

    public void Add(Replica replica)
    {
        var view = replica.View;
        _releases[view] = replica.Background.Add(
            new("the release of buffers", TaskRole.ServingReplica, _ => ReleaseAsync(replica.Log)) { First = NextRun.WhenWoken });
        Interlocked.Increment(ref _count);
        replica.Scope.OnStop(() =>
        {
            _releases.TryRemove(view, out _);
            Interlocked.Decrement(ref _count);
            Report(view);
        });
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
                release.Wake();
            }
        }
    }

    /// <summary>Whether a replica must pause its writes, because snapshots do not keep up. Those that use little go on.</summary>
    public bool IsOverrunBy(NodeView view) => Volatile.Read(ref _bytes) / 2 > maxBytes && IsLarge(view);

    /// <summary>Those that are not large use at most half of the budget together.</summary>
    private bool IsLarge(NodeView view) =>
        IsExceeded && view.BufferBytes > Math.Max(MinShareBytes, maxBytes / 2 / Math.Max(1, Volatile.Read(ref _count)));

    private async Task<NextRun> ReleaseAsync(ReplicatedLog log)
    {
        if (IsLarge(log.View))
        {
            log.StateMachine.Tell(new StateMachine.StateControl.DropCaches());
            if (log.View.Member.LogBytes > MinShareBytes / 4 && !await log.SnapshotAsync(dropsTail: true))
            {
                throw new ReadUnavailableException("no snapshot can be written now");
            }

            Report(log.View);
        }

        return NextRun.WhenWoken;
    }
}
