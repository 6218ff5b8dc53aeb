using ActorCluster.Background;
using ActorCluster.Client.Values;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Replicas;

/// <summary>
/// This node's replica of a space. It runs while any of the space's nodes wants that, and otherwise sleeps: it is stopped, as by a clean
/// shutdown, so sleeping needs no rule in Raft and costs no memory. Thread-safe.
/// </summary>
internal sealed class HostedSpace(
    Space space, Seat seat, ReplicaFolder folder, ReplicaSleep sleep, ReplicaStart starter, NodeBeats beats, TimeProvider time)
{
    private const long NotAsleep = -1;

    private static readonly Backoff Restarts = Backoff.OfMilliseconds(1000, 60_000);

    private readonly SemaphoreSlim _mutex = new(1);
    private volatile StartedReplica? _running;
    private volatile NodeFailure? _failure;
    private volatile bool _isRetired;
    private int _uses;
    private int _isSalvaged;
    private long _stoppedAt;
    private long? _sleptBytes = folder.SleptBytes;
    private long _sleptAt = folder.SleptAt ?? NotAsleep;
    private long _restartAtMs;
    private int _failures;

    public Space Space { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = space;

    public ReplicaFolder Folder => folder;

    public Seat Seat => seat;

    public ReplicaSleep Sleep => sleep;

    /// <summary>Completes when this node's earlier replica of the space has stopped.</summary>
    public required Task Predecessor { private get; init; }

    /// <summary>Null unless it runs, starts or stops.</summary>
    public ReplicaRoom? Room { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Why the replica must wait, although it is needed; otherwise null.</summary>
    public string? Shortage { get => field is { } problem && Room is null && IsWantedAnywhere ? problem : null; private set; }

    /// <summary>Null while it sleeps or has failed.</summary>
    public RunningReplica? Replica => _running?.Replica;

    /// <summary>The size that the quota counts; null if it is not known.</summary>
    public long? Bytes => Replica is { IsServing: true } replica ? replica.Bytes : _sleptBytes;

    /// <summary>The last entry that it has applied in this process, also while it sleeps.</summary>
    public long Applied => Math.Max(Replica?.Applied ?? 0, Volatile.Read(ref _stoppedAt));

    /// <summary>Null while it sleeps.</summary>
    public ReplicaReport? Report => _failure is { } failure && !IsGivenUp
        ? new("failed", 0, IsServing: false, 0, 0, [failure.What])
        : _running?.Report();

    public bool IsWanted => !_isRetired && _failure?.Kind != NodeFailureKind.Removed
        && (Volatile.Read(ref _uses) > 0 || Space.Layout.Stage != SpaceStage.Settled || Sleep.IsNeeded(_running?.Work)
            || HasOverslept);

    /// <summary>Whether it votes and has caught up with a leader, or sleeps and is not known to have missed an entry.</summary>
    public bool IsUpToDate => Replica is { } replica
        ? replica is { IsServing: true, IsVoter: true }
        : _failure is null && beats.IsComplete && folder.IsAsleep && !HasOverslept;

    /// <summary>Whether clients' requests should come here. A replica that joins or leaves takes none.</summary>
    public bool Serves => _failure is null && !IsGivenUp
        && (Space.Layout.Stage == SpaceStage.Settled || Replica is { IsServing: true });

    public bool NeedsCare => _running is not null || _failure is not null || IsWantedAnywhere;

    /// <summary>Whether it has slept since before this node's start, while another replica has applied further entries.</summary>
    private bool HasOverslept => Volatile.Read(ref _sleptAt) is not NotAsleep and var own
        && Space.Layout.All.Any(other => beats.Of(other.Node)?.Held?.GetValueOrDefault(Space.Layout.Group) > own);

    private bool IsGivenUp => !Space.Layout.Replicas.Contains(seat);

    private bool IsWantedAnywhere => IsWanted || Space.Layout.All.Any(other => beats.IsWantedBy(other.Node, Space.Layout.Group));

    public void BeginUse() => Interlocked.Increment(ref _uses);

    public void EndUse()
    {
        Sleep.NoteUse();
        Interlocked.Decrement(ref _uses);
    }

    /// <summary>Stops the replica for good.</summary>
    public async Task RetireAsync()
    {
        _isRetired = true;
        await Predecessor;
        await LockedAsync(() => StopAsync(Interlocked.Exchange(ref _running, null)));
    }

    /// <summary>Stops the replica, and keeps it stopped while its folder is read.</summary>
    /// <exception cref="ReadUnavailableException">Another caller is doing that.</exception>
    public async Task WhileStoppedAsync(Func<Task> salvage)
    {
        if (Interlocked.Exchange(ref _isSalvaged, 1) == 1)
        {
            throw new ReadUnavailableException("another rebuild is reading this replica");
        }

        try
        {
            await LockedAsync(() => StopAsync(Interlocked.Exchange(ref _running, null)));
            await salvage();
        }
        finally
        {
            Volatile.Write(ref _isSalvaged, 0);
        }
    }

    public async Task<RunningReplica?> WakeAsync()
    {
        await LockedAsync(async () =>
        {
            if (_running is null && !_isRetired && time.NowMs >= _restartAtMs)
            {
                await Predecessor;
                await StartAsync();
            }
        });
        return Replica;
    }

    /// <summary>Starts, stops or looks after the replica, as it needs. Calls must not overlap.</summary>
    public async Task<NextRun> CareAsync(ReplicaReplacement replacement)
    {
        if (Replica is { Failure: not null } failed)
        {
            await LockedAsync(() => StopAsync(Interlocked.Exchange(ref _running, null)));
            Fail(failed.Failure);
        }

        if (_failure is { } known && !IsGivenUp && replacement.IsReplaceable(this, known.Kind))
        {
            await replacement.ReplaceAsync(this);
        }
        else if (_running is not var (replica, work, duties))
        {
            await (IsWantedAnywhere ? WakeAsync() : Task.CompletedTask);
        }
        else
        {
            _failure = replica.IsServing ? null : _failure;
            var lookedAt = replica.Applied;
            await duties.RunOnceAsync();
            if (!IsWantedAnywhere && await Sleep.PrepareAsync(work))
            {
                await FallAsleepAsync(lookedAt);
            }
        }

        return NextRun.WhenWoken;
    }

    /// <summary>
    /// Stops the replica, unless the decision to sleep is out of date. The preparation for sleep waits for a flush, and a whole request can
    /// pass meanwhile.
    /// </summary>
    /// <param name="lookedAt">The last entry that was applied before the replica looked for pending work.</param>
    public Task FallAsleepAsync(long lookedAt) => LockedAsync(async () =>
    {
        // A use counts itself before it reads the field, so either this sees it, or it waits for the mutex. One that has ended has
        // noted itself before it left the count.
        if (Interlocked.Exchange(ref _running, null) is not { } running)
        {
            return;
        }

        // A later entry may have brought work, such as a timer, that the look has not seen.
        if (IsWantedAnywhere || running.Replica.Applied != lookedAt)
        {
            _running = running;
            return;
        }

        _sleptBytes = running.Replica.Bytes;
        var stateBytes = running.Replica.StateBytes;
        await StopAsync(running);
        folder.MarkAsleep(stateBytes, _sleptBytes, Applied);
    });

    private async Task StartAsync()
    {
        var outcome = Volatile.Read(ref _isSalvaged) == 1
            ? new(Shortage: "the space is being rebuilt")
            : await starter.TryAsync(this, hasFailedBefore: _failure is not null);
        Shortage = outcome.Shortage;
        _running = outcome.Started;
        if (outcome.Shortage is null)
        {
            Volatile.Write(ref _sleptAt, NotAsleep);
        }

        if (outcome.Failure is { } failure)
        {
            Fail(failure);
        }
    }

    private async Task StopAsync(StartedReplica? running)
    {
        if (running is not null)
        {
            await running.Replica.StopAsync();
            Volatile.Write(ref _stoppedAt, running.Replica.Applied);
            Room = null;
        }
    }

    private void Fail(NodeFailure failure)
    {
        _failures = _failure is null ? 1 : _failures + 1;
        var pauseMs = (long)Restarts.After(_failures).TotalMilliseconds;
        _restartAtMs = failure.Kind == NodeFailureKind.Removed ? long.MaxValue : time.NowMs + pauseMs;
        _failure = failure;
        Room = null;
    }

    private async Task LockedAsync(Func<Task> work)
    {
        await _mutex.WaitAsync();
        try
        {
            await work();
        }
        finally
        {
            _mutex.Release();
        }
    }
}
