namespace ActorCluster.Hosting.Testing;

/// <summary>A timer of a <see cref="TestTime"/>. A real timer fires it, unless a skip gets there first.</summary>
internal sealed class TestTimer : ITimer
{
    private static readonly TimeSpan LongestRealWait = TimeSpan.FromDays(1);
    private static readonly Type DelayTask = Task.Delay(Timeout.Infinite).GetType();

    private readonly TestTime _time;
    private readonly Action _callback;
    private readonly Timer _real;
    private TimeSpan _period;
    private bool _isDisposed;

    public TestTimer(TestTime time, TimerFlow? flow, TimerCallback callback, object? state)
    {
        (_time, Flow, _callback) = (time, flow, () => callback(state));
        _real = new Timer(_ => Fire(), null, Timeout.Infinite, Timeout.Infinite);

        // Only its state tells Task.Delay from a timeout around real work.
        IsSleep = DelayTask.IsInstanceOfType(state);
        Loop = PeriodicLoop.Of(callback, state);
    }

    /// <summary>The flow that created the timer; null for the node's polling.</summary>
    public TimerFlow? Flow { get; }

    public bool IsSleep { get; }

    /// <summary>Null unless the timer drives a <see cref="PeriodicTimer"/>.</summary>
    public PeriodicLoop? Loop { get; }

    /// <summary>A short sleep, as of a compensation that waits for its action through many attempts.</summary>
    public bool IsPoll => IsSleep && DueAt - SetAt < TimeSpan.FromSeconds(1);

    public DateTimeOffset SetAt { get; private set; }

    public DateTimeOffset DueAt { get; private set; }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, Timeout.InfiniteTimeSpan);
        ArgumentOutOfRangeException.ThrowIfLessThan(period, Timeout.InfiniteTimeSpan);
        lock (_time.Gate)
        {
            _time.Timers.Remove(this);
            if (!_isDisposed && dueTime != Timeout.InfiniteTimeSpan)
            {
                var now = _time.GetUtcNow();
                (SetAt, DueAt, _period) = (now, now + dueTime, period);
                _time.Timers.Add(this);
                Arm();
            }

            return !_isDisposed;
        }
    }

    /// <summary>Sets the real timer to the time that is left. The caller holds the gate.</summary>
    public void Arm()
    {
        var leftMs = Math.Ceiling((DueAt - _time.GetUtcNow()).TotalMilliseconds);
        _real.Change((long)Math.Clamp(leftMs, 0, LongestRealWait.TotalMilliseconds), Timeout.Infinite);
    }

    public void Dispose()
    {
        lock (_time.Gate)
        {
            _isDisposed = true;
            _time.Timers.Remove(this);
            _real.Dispose();
        }
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private void Fire()
    {
        using var running = TakeIfDue();
        if (running is not null)
        {
            _callback();
        }
    }

    private IDisposable? TakeIfDue()
    {
        lock (_time.Gate)
        {
            if (!_time.Timers.Contains(this))
            {
                return null;
            }

            var now = _time.GetUtcNow();
            if (now < DueAt)
            {
                Arm();
                return null;
            }

            if (_period > TimeSpan.Zero)
            {
                (SetAt, DueAt) = (now, now + _period - TimeSpan.FromTicks((now - DueAt).Ticks % _period.Ticks));
                Arm();
            }
            else
            {
                _time.Timers.Remove(this);
            }

            return _time.BeginCallback(this);
        }
    }
}

/// <summary>An asynchronous flow that uses timers: a call of a step or a handler, or a loop of the application.</summary>
internal sealed class TimerFlow(string? owner)
{
    /// <summary>The saga or consumer whose call this is; null for any other flow, and once the call has ended.</summary>
    public string? Owner { get; set; } = owner;

    /// <summary>How many of the flow's timers have fired during the current advance.</summary>
    public int Fired { get; set; }
}
