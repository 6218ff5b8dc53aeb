using System.Runtime.CompilerServices;

namespace ActorCluster.Background;

/// <summary>The loop of one <see cref="BackgroundTask"/>: it sleeps, runs the task, and backs off after a failure. Thread-safe.</summary>
internal sealed class RunningTask(BackgroundTask task, LogScope scope, INodeDisk disk)
{
    private static readonly TimeSpan Never = TimeSpan.MaxValue;

    private readonly Lock _gate = new();
    private readonly SchedulerTime _time = new(scope.System.Scheduler);
    private readonly FailureStreak _failures = new(task, scope.Log);
    private TimeSpan _wakeAt = Never;
    private bool _isBackingOff;

    /// <summary>Null while no loop is active.</summary>
    private ITimer? _timer;

    /// <summary>Ends the current sleep; null during a run.</summary>
    private TaskCompletionSource? _alarm;

    /// <summary>Gets the result of the next run that begins.</summary>
    private TaskCompletionSource<NextRun>? _requested;

    public BackgroundTask Declaration => task;

    /// <summary>Completes when the latest loop was cancelled, and its last run has returned. It never faults.</summary>
    public Task WhenEnded { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// A replica's own tasks look after its files, so they stay off the thread pool. A leader's tasks use only the log and the network,
    /// and there may be thousands.
    /// </summary>
    private bool MayUseDisk => task.Role is TaskRole.Replica or TaskRole.ServingReplica;

    private TimeSpan Now => _time.GetElapsedTime(0);

    /// <summary>Runs the task as soon as possible. Any number of wake-ups during a run cause one more run.</summary>
    public void Wake() => WakeAfter(TimeSpan.Zero);

    /// <summary>Runs the task after this pause at the latest.</summary>
    public void WakeAfter(TimeSpan pause)
    {
        lock (_gate)
        {
            if (!_isBackingOff && Now + pause is var at && at < _wakeAt)
            {
                _wakeAt = at;
                SetAlarm();
            }
        }
    }

    /// <summary>Begins a run without any pause, and returns its result. The work is still due if the task fails or is not active.</summary>
    public Task<NextRun> RunNowAsync()
    {
        lock (_gate)
        {
            if (_timer is null)
            {
                return Task.FromResult(NextRun.Now);
            }

            _requested ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            _alarm?.TrySetResult();
            return _requested.Task;
        }
    }

    public string? Warning(bool withCauses) => _failures.Warning(withCauses, Now);

    /// <summary>Begins a loop that lasts until the token is cancelled. It first waits for the end of the previous loop.</summary>
    public void Begin(CancellationToken lifetime) => WhenEnded = LoopAsync(WhenEnded, lifetime);

    private async Task LoopAsync(Task previous, CancellationToken lifetime)
    {
        await Yielding(previous);
        using var timer = _time.CreateTimer(_ => CheckAlarm(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        using var cancelled = lifetime.Register(EndSleep);
        lock (_gate)
        {
            _timer = timer;
        }

        for (var next = task.First; ;)
        {
            await Yielding(SleepAsync(next.Pause, lifetime));
            if (lifetime.IsCancellationRequested)
            {
                break;
            }

            next = await RunOnceAsync(lifetime);
        }

        lock (_gate)
        {
            _timer = null;
            _alarm = null;
            _isBackingOff = false;
            _requested?.SetResult(NextRun.Now);
            _requested = null;
            _failures.End();
        }
    }

    private async Task<NextRun> RunOnceAsync(CancellationToken lifetime)
    {
        TaskCompletionSource<NextRun>? requested;
        lock (_gate)
        {
            requested = _requested;
            _requested = null;
            _alarm = null;
            _wakeAt = Never;
            _isBackingOff = false;
            _timer!.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        var next = NextRun.Now;
        try
        {
            _failures.BeginRun(Now);
            next = await (MayUseDisk ? disk.RunAsync(() => task.RunAsync(lifetime)) : task.RunAsync(lifetime));
            _failures.End();
        }
        catch (Exception cause)
        {
            // No failure ends a task: its work matters most when the disk or the cluster is in trouble.
            next = next with { Pause = task.Retry.After(_failures.Add(cause, Now, lifetime.IsCancellationRequested)) };
        }

        requested?.SetResult(next);
        return next;
    }

    private Task SleepAsync(TimeSpan? pause, CancellationToken lifetime)
    {
        lock (_gate)
        {
            if (lifetime.IsCancellationRequested || _requested is not null)
            {
                return Task.CompletedTask;
            }

            var at = Now + pause ?? Never;
            _isBackingOff = _failures.IsActive;
            _wakeAt = _isBackingOff || at < _wakeAt ? at : _wakeAt;
            _alarm = new(TaskCreationOptions.RunContinuationsAsynchronously);
            SetAlarm();
            return _alarm.Task;
        }
    }

    /// <summary>The caller holds the lock.</summary>
    private void SetAlarm()
    {
        if (_alarm is not { Task.IsCompleted: false } || _wakeAt == Never)
        {
            return;
        }

        if (_wakeAt - Now is { Ticks: > 0 } left)
        {
            _timer!.Change(left, Timeout.InfiniteTimeSpan);
        }
        else
        {
            _alarm.SetResult();
        }
    }

    /// <summary>The timer may have been set for an earlier sleep.</summary>
    private void CheckAlarm()
    {
        lock (_gate)
        {
            SetAlarm();
        }
    }

    private void EndSleep()
    {
        lock (_gate)
        {
            _alarm?.TrySetResult();
        }
    }

    /// <summary>A run never begins on its caller's stack. Unlike Task.Run, this stays in the context of a seeded run.</summary>
    private static ConfiguredTaskAwaitable Yielding(Task awaited) =>
        awaited.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
}
