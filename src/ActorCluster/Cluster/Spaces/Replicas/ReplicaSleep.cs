using ActorCluster.Core.Sagas;
using ActorCluster.Core.Spaces;
using ActorCluster.Upkeep;

namespace ActorCluster.Spaces;

/// <summary>Knows whether a replica has a reason of its own to be awake. Thread-safe.</summary>
/// <param name="root">The default space's replica, which has the node's settings and clocks.</param>
/// <param name="folder">The replica's, before its first start in this process.</param>
internal sealed class ReplicaSleep(Replica root, ReplicaFolder folder)
{
    /// <summary>Waking replays the entries after the last snapshot.</summary>
    private const int MaxReplayedEntries = 1000;

    private const int MinIdleMs = 1000;

    private volatile SpaceActivity _activity = new(HasWork: !folder.IsAsleep, long.MaxValue);
    private volatile bool _isChecking;
    private volatile bool _isErasing;
    private volatile bool _isReclaiming;
    private long _usedUntilMs;
    private long _checkDueMs = folder.Exists ? 0 : root.Log.NowMs + (long)root.Settings.Repair.CompareEvery.TotalMilliseconds;

    /// <summary>Whether the replica is awake so that it catches up and its files are scrubbed.</summary>
    public bool IsChecking => _isChecking;

    public bool IsCheckDue => !_isChecking && root.Log.NowMs >= Volatile.Read(ref _checkDueMs);

    public void BeginCheck() => _isChecking = true;

    public void NoteUse() => Volatile.Write(ref _usedUntilMs, root.Log.NowMs + (long)root.Settings.Spaces.SleepAfter.TotalMilliseconds);

    /// <summary>Another space needs the room: lets the replica sleep before its time, unless it was just used.</summary>
    public void GiveWay()
    {
        var until = Volatile.Read(ref _usedUntilMs);
        if (root.Log.NowMs > until - (long)root.Settings.Spaces.SleepAfter.TotalMilliseconds + MinIdleMs)
        {
            Interlocked.CompareExchange(ref _usedUntilMs, 0, until);
        }
    }

    /// <param name="node">The replica; null while it sleeps.</param>
    public bool IsNeeded(Replica? node) =>
        _isChecking || _isErasing || _isReclaiming || _activity.HasWork || root.Log.NowMs < Volatile.Read(ref _usedUntilMs)
        || _activity.DueUnixMs <= root.System.Scheduler.Now.ToUnixTimeMilliseconds()
        || (node is not null && IsBusy(node));

    public async Task LookAsync(Replica node)
    {
        if (node.WhenServing.IsCompletedSuccessfully)
        {
            _activity = (SpaceActivity)(await node.ReadAsync(new SpaceActivityQuery(), Consistency.Local, CancellationToken.None)).Result!;
            _isErasing = await Erasure.IsOpenAsync(node);
            _isReclaiming = _isReclaiming && await IsReclaimDueAsync(node);
        }

        if (node.Log.HasScrubbed)
        {
            Volatile.Write(ref _checkDueMs, root.Log.NowMs + (long)root.Settings.Repair.CompareEvery.TotalMilliseconds);
            _isChecking = false;
        }
    }

    /// <summary>Returns whether the replica may stop now; otherwise it first frees disk space or writes a snapshot.</summary>
    public async Task<bool> PrepareAsync(Replica node)
    {
        _isReclaiming = await IsReclaimDueAsync(node);
        if (_isReclaiming)
        {
            return false;
        }

        var applied = node.View.Machine.Applied.Index;
        if (applied - node.View.Member.Snapshot <= MaxReplayedEntries || node.View.HasSnapshotFailed)
        {
            return true;
        }

        node.Log.RequestSnapshot(applied);
        return false;
    }

    private static Task<bool> IsReclaimDueAsync(Replica node) => node.Services.Find<SpaceReclaim>()?.IsDueAsync() ?? Task.FromResult(false);

    private static bool IsBusy(Replica node) =>
        !node.WhenServing.IsCompletedSuccessfully || node.View.LeaseDeadlines.Count > 0 || node.View.Damage.Problem is not null
        || node.View.Counts is not { } counts || counts.SagasOf(SagaStatus.Running) + counts.SagasOf(SagaStatus.Compensating) > 0;
}
