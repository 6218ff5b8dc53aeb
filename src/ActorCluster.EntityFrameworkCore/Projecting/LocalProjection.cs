using ActorCluster.EntityFrameworkCore.Projecting.Rules;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>What the runner, the watch and the callers of one projection tell each other within an instance. Thread-safe.</summary>
internal sealed class LocalProjection(TimeProvider time)
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _nextCommit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Guid? _livingOwner;
    private int _waiters;
    private long _checkAwaitedAt;

    /// <summary>Null while the projection does not run here, as in a resting space.</summary>
    public ProjectionRunner? Runner { get; set; }

    /// <inheritdoc cref="Runner"/>
    public IRunningProjection? Watch { get; set; }

    public bool IsOwner => Runner?.IsOwner == true;

    /// <summary>Times the projection's pauses, and its callers' waits.</summary>
    public TimeProvider Time { get; } = time;

    public WrittenRows Rows { get; } = new(time);

    /// <summary>The latest progress that this instance has committed or read; null before the first.</summary>
    public ProjectionProgress? Progress { get; private set; }

    public IReadOnlyList<ParkedStream> Parked { get; private set; } = [];

    /// <summary>Saves a query for the witness of an aggregate's table.</summary>
    public string? LastWitness { get; set; }

    /// <summary>Set by a caller that finds the rows of another build, and cleared by the takeover.</summary>
    public bool IsTakeoverWanted { get; set; }

    public bool HasWaiters => Volatile.Read(ref _waiters) > 0 || Rows.HasWaiters;

    /// <summary>Whether a caller has just waited for the end of a check, which then makes no pauses.</summary>
    public bool IsCheckAwaited => Volatile.Read(ref _checkAwaitedAt) is > 0 and var at && Time.GetElapsedTime(at) < TimeSpan.FromSeconds(1);

    /// <summary>Take it before reading the progress, so that no commit is missed.</summary>
    public Task NextCommit => Volatile.Read(ref _nextCommit).Task;

    /// <summary>Completes when the runner is to look at the database and the cluster at once.</summary>
    public Task NextWake => Volatile.Read(ref _wake).Task;

    public void WakeOwner() => Interlocked.Exchange(ref _wake, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    public void AddWaiters(int count) => Interlocked.Add(ref _waiters, count);

    public void AwaitCheck() => Volatile.Write(ref _checkAwaitedAt, Time.GetTimestamp());

    public void Committed(ProjectionRun run)
    {
        lock (_gate)
        {
            Progress = run.Progress;
            Parked = run.Parked;
        }

        Interlocked.Exchange(ref _nextCommit, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <param name="progress">Was just read from the database.</param>
    /// <param name="parked">Null if they were not read.</param>
    public void Observed(ProjectionProgress progress, IReadOnlyList<ParkedStream>? parked = null)
    {
        lock (_gate)
        {
            // A read can be older than this instance's last commit.
            if (IsOwner && Progress?.Owner == progress.Owner)
            {
                return;
            }

            _livingOwner = Progress?.Owner == progress.Owner && Progress.Position != progress.Position ? progress.Owner : _livingOwner;
            Progress = progress;
            Parked = parked ?? (progress.Parked == 0 ? [] : Parked);
        }
    }

    public void NoteLiving(Guid owner)
    {
        lock (_gate)
        {
            _livingOwner = owner;
        }
    }

    public LockFacts LockFactsOf(ProjectionProgress progress)
    {
        lock (_gate)
        {
            var waitedFor = Runner is { WaitsForLockSince: > 0 and var since } ? Time.GetElapsedTime(since) : TimeSpan.Zero;
            return new(IsOwner, IsAuthorAlive: _livingOwner == progress.Owner, waitedFor);
        }
    }
}
