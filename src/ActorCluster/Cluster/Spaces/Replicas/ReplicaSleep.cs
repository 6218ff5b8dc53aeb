using ActorCluster.Core.Spaces;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Knows whether a replica has a reason of its own to be awake. Create it before the replica's first start. Thread-safe.</summary>
internal sealed class ReplicaSleep(
    ReplicaFolder folder, TimeSpan sleepAfter, TimeSpan checkEvery, TimeProvider time, TimeProvider timeOfDay, Func<bool> isPaused)
{
    private const int MinIdleMs = 1000;
    private const int ArchiveRetryMs = 60_000;

    private volatile SpaceActivity _activity = new(HasWork: !folder.IsAsleep, long.MaxValue);
    private volatile bool _isChecking;
    private volatile bool _isErasing;
    private volatile bool _isReclaiming;
    private long _archiveDueMs = long.MaxValue;
    private long _usedUntilMs;
    private long _checkDueMs = folder.Exists ? 0 : time.NowMs + (long)checkEvery.TotalMilliseconds;

    /// <summary>Whether the replica is awake so that it catches up and its files are scrubbed.</summary>
    public bool IsChecking => _isChecking;

    /// <inheritdoc cref="SpaceActivity.LacksWorker"/>
    public bool LacksWorker => _activity.LacksWorker;

    public bool IsCheckDue => !_isChecking && time.NowMs >= Volatile.Read(ref _checkDueMs);

    public void BeginCheck() => _isChecking = true;

    public void NoteUse() => Volatile.Write(ref _usedUntilMs, time.NowMs + (long)sleepAfter.TotalMilliseconds);

    /// <summary>Another space needs the room: lets the replica sleep before its time, unless it was just used.</summary>
    public void GiveWay()
    {
        var until = Volatile.Read(ref _usedUntilMs);
        if (time.NowMs > until - (long)sleepAfter.TotalMilliseconds + MinIdleMs)
        {
            Interlocked.CompareExchange(ref _usedUntilMs, 0, until);
        }
    }

    /// <param name="work">Null while the replica sleeps.</param>
    public bool IsNeeded(PendingWork? work) =>
        _isChecking || _isErasing || _isReclaiming || _activity.HasWork || time.NowMs < Volatile.Read(ref _usedUntilMs)
        || _activity.DueUnixMs <= timeOfDay.GetUtcNow().ToUnixTimeMilliseconds()
        || (_activity.IsPaused && !isPaused())
        || time.NowMs >= Volatile.Read(ref _archiveDueMs) || work?.Archive?.KeepsAwake == true
        || work?.IsBusy == true;

    public async Task LookAsync(PendingWork work)
    {
        if (await work.ReadActivityAsync() is { } activity)
        {
            _activity = activity;
            Volatile.Write(ref _archiveDueMs, work.Archive is { IsEmpty: false } ? time.NowMs + ArchiveRetryMs : long.MaxValue);
            _isErasing = await work.Upkeep.IsErasingAsync();
            _isReclaiming = _isReclaiming && await work.Upkeep.IsReclaimDueAsync();
        }

        if (work.Upkeep.HasScrubbed)
        {
            Volatile.Write(ref _checkDueMs, time.NowMs + (long)checkEvery.TotalMilliseconds);
            _isChecking = false;
        }
    }

    /// <summary>Returns whether the replica may stop now; otherwise it first frees disk space or writes a snapshot.</summary>
    public async Task<bool> PrepareAsync(PendingWork work)
    {
        _isReclaiming = await work.Upkeep.IsReclaimDueAsync();
        return !_isReclaiming && work.PrepareQuickStart();
    }
}
