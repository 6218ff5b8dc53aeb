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

    /// <inheritdoc cref="SpaceActivity.LacksWorker"/>
    public bool LacksWorker => _activity.LacksWorker;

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

    /// <param name="replica">The replica; null while it sleeps.</param>
    public bool IsNeeded(Replica? replica) =>
        _isChecking || _isErasing || _isReclaiming || _activity.HasWork || root.Log.NowMs < Volatile.Read(ref _usedUntilMs)
        || _activity.DueUnixMs <= root.System.Scheduler.Now.ToUnixTimeMilliseconds()
        || (replica is not null && IsBusy(replica));

    public async Task LookAsync(Replica replica)
    {
        if (replica.WhenServing.IsCompletedSuccessfully)
        {
            var query = new SpaceActivityQuery(root.Settings.Workflows.KeepEndedMs);
            _activity = (SpaceActivity)(await replica.ReadAsync(query, Consistency.Local, CancellationToken.None)).Result!;
            _isErasing = await Erasure.IsOpenAsync(replica);
            _isReclaiming = _isReclaiming && await IsReclaimDueAsync(replica);
        }

        if (replica.Log.HasScrubbed)
        {
            Volatile.Write(ref _checkDueMs, root.Log.NowMs + (long)root.Settings.Repair.CompareEvery.TotalMilliseconds);
            _isChecking = false;
        }
    }

    /// <summary>Returns whether the replica may stop now; otherwise it first frees disk space or writes a snapshot.</summary>
    public async Task<bool> PrepareAsync(Replica replica)
    {
        _isReclaiming = await IsReclaimDueAsync(replica);
        if (_isReclaiming)
        {
            return false;
        }

        var applied = replica.View.Machine.Applied.Index;
        if (applied - replica.View.Member.Snapshot <= MaxReplayedEntries || replica.View.HasSnapshotFailed)
        {
            return true;
        }

        replica.Maintenance.RequestSnapshot(applied);
        return false;
    }

    private static Task<bool> IsReclaimDueAsync(Replica replica) =>
        replica.Services.Find<SpaceReclaim>()?.IsDueAsync() ?? Task.FromResult(false);

    private static bool IsBusy(Replica replica) =>
        !replica.WhenServing.IsCompletedSuccessfully || replica.View.LeaseDeadlines.Count > 0 || replica.View.Damage.Problem is not null
        || replica.View.Counts is not { } counts || counts.SagasOf(SagaStatus.Running) + counts.SagasOf(SagaStatus.Compensating) > 0;
}
