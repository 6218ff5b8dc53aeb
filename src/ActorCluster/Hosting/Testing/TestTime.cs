using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client.Values;

namespace ActorCluster.Hosting.Testing;

/// <summary>Real time plus all skips so far. It also observes the code that its timers wake, so that the next skip can wait.</summary>
internal sealed class TestTime : SkippingTime
{
    /// <summary>After so many timers in one advance, a loop runs at most as often again. A month has 2.6 million seconds.</summary>
    private const int ExactTimersPerFlow = 1000;

    /// <summary>How long a woken flow has to reach its next sleep. A flow that ends instead gives no sign of that.</summary>
    private static readonly TimeSpan SleepsAgainWithin = TimeSpan.FromSeconds(1);

    private readonly DateTimeOffset _start;
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly AsyncLocal<TimerFlow?> _flow;
    private readonly Dictionary<TimerFlow, long> _wokenAt = [];
    private readonly ConcurrentDictionary<CancellationToken, (long Id, Action<TimeSpan>? Age)> _leases = new();
    private readonly Dictionary<string, int> _pollsByOwner = [];
    private TimerFlow? _testFlow;
    private long _skippedTicks;
    private long _activity;
    private int _running;

    public TestTime(DateTimeOffset start) => (_start, _flow, ForPolling) = (start.ToUniversalTime(), new(CountThreads), new Polling(this));

    public override TimeProvider ForPolling { get; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>Guards <see cref="Timers"/>, and the state of all timers and flows.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The timers that are set.</summary>
    public HashSet<TestTimer> Timers { get; } = [];

    /// <summary>Changes whenever a flow that uses timers starts or stops running.</summary>
    public long Activity => Volatile.Read(ref _activity);

    public override long GetTimestamp() => Stopwatch.GetElapsedTime(_began).Ticks + Volatile.Read(ref _skippedTicks);

    public override DateTimeOffset GetUtcNow() => _start.AddTicks(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        // This method is synchronous, so the value stays in the caller's flow.
        var flow = _flow.Value ??= new TimerFlow(null);
        var timer = new TestTimer(this, flow, callback, state);
        lock (Gate)
        {
            timer.Change(dueTime, period);
            if (timer.IsSleep)
            {
                _wokenAt.Remove(flow);
            }
        }

        return timer;
    }

    public override IDisposable BeginCall(string owner)
    {
        var flow = _flow.Value = new TimerFlow(owner);
        return new Scope(() => flow.Owner = null);
    }

    public override IDisposable? BeginRequest()
    {
        if (_flow.Value is not { Fired: > 0 })
        {
            return null;
        }

        // The wait for a request has the same limit as that for a woken flow, because the request may itself wait for a skip.
        var request = new TimerFlow(null);
        lock (Gate)
        {
            _wokenAt[request] = Stopwatch.GetTimestamp();
        }

        return new Scope(() =>
        {
            lock (Gate)
            {
                _wokenAt.Remove(request);
            }
        });
    }

    public override void AddLease(long id, Action<TimeSpan>? age, CancellationToken ended)
    {
        _leases[ended] = (id, age);
        ended.Register(() => _leases.TryRemove(ended, out _));
    }

    public HashSet<long> KeptLeases() =>
        [.. _leases.Where(lease => lease.Value.Age is null && !lease.Key.IsCancellationRequested).Select(lease => lease.Value.Id)];

    /// <summary>Stops observing the calling flow, which would otherwise wait for itself.</summary>
    public void BeginAdvance()
    {
        lock (Gate)
        {
            (_testFlow, _flow.Value) = (_flow.Value, null);
            _pollsByOwner.Clear();
            foreach (var timer in Timers)
            {
                timer.Flow?.Fired = 0;
            }
        }
    }

    /// <summary>Counts a timer's callback as running until the result is disposed of. The caller holds the gate.</summary>
    public IDisposable BeginCallback(TestTimer timer)
    {
        if (timer.Flow is { Owner: null } flow)
        {
            flow.Fired++;
            timer.Loop?.BeforeTick();
            if (timer.IsSleep)
            {
                _wokenAt[flow] = Stopwatch.GetTimestamp();
            }
        }
        else if (timer is { IsPoll: true, Flow.Owner: { } owner })
        {
            _pollsByOwner[owner] = _pollsByOwner.GetValueOrDefault(owner) + 1;
        }

        Interlocked.Increment(ref _running);
        return new Scope(() => Interlocked.Decrement(ref _running));
    }

    /// <summary>A plain callback gives no sign when its asynchronous work is done. Between two awaits, that work is only queued.</summary>
    public bool MayHaveQueuedWork()
    {
        lock (Gate)
        {
            return ThreadPool.PendingWorkItemCount > 0 && Timers.Any(timer => timer is { IsSleep: false, Loop: null, Flow.Fired: > 0 });
        }
    }

    /// <summary>Whether a timer is due, or code that a timer has woken is still at work.</summary>
    public bool IsBusy()
    {
        lock (Gate)
        {
            var now = GetUtcNow();
            foreach (var (flow, at) in _wokenAt)
            {
                if (flow == _testFlow || Stopwatch.GetElapsedTime(at) > SleepsAgainWithin)
                {
                    _wokenAt.Remove(flow);
                }
            }

            // Loops are looked at after the callbacks, because a loop still waits while its tick begins.
            return Volatile.Read(ref _running) > 0 || _wokenAt.Count > 0 || Timers.Any(timer => timer.DueAt <= now || IsLoopWorking(timer));
        }
    }

    /// <summary>How many calls of a saga or a consumer wait in <see cref="Task.Delay(TimeSpan, TimeProvider)"/>.</summary>
    public int SleepingCalls(string owner)
    {
        lock (Gate)
        {
            return Timers.Where(timer => timer.IsSleep && timer.Flow?.Owner == owner).DistinctBy(timer => timer.Flow).Count();
        }
    }

    /// <summary>When an advance of the given length must next stop for a timer.</summary>
    public DateTimeOffset NextStop(TimeSpan advance)
    {
        lock (Gate)
        {
            return Timers.Where(timer => timer.Flow is not null).Select(StopFor).Append(DateTimeOffset.MaxValue).Min();
        }

        DateTimeOffset StopFor(TestTimer timer)
        {
            var spaced = timer.SetAt + (advance / ExactTimersPerFlow);
            var fired = timer is { IsPoll: true, Flow.Owner: { } owner } ? _pollsByOwner.GetValueOrDefault(owner) : timer.Flow!.Fired;
            return fired >= ExactTimersPerFlow && spaced > timer.DueAt ? spaced : timer.DueAt;
        }
    }

    public void Skip(TimeSpan time)
    {
        foreach (var (_, age) in _leases.Values)
        {
            age?.Invoke(time);
        }

        lock (Gate)
        {
            Interlocked.Add(ref _skippedTicks, time.Ticks);
            foreach (var timer in Timers)
            {
                timer.Arm();
            }
        }
    }

    private bool IsLoopWorking(TestTimer timer) =>
        timer.Loop?.IsWorking(SleepsAgainWithin) == true && !Timers.Any(other => other.IsSleep && other.Flow == timer.Flow);

    /// <summary>A dedicated thread keeps its creator's flow for life, so only the pool's threads count.</summary>
    private void CountThreads(AsyncLocalValueChangedArgs<TimerFlow?> change)
    {
        if (Thread.CurrentThread.IsThreadPoolThread)
        {
            Interlocked.Increment(ref _activity);
            Interlocked.Add(ref _running, (change.CurrentValue is null ? 0 : 1) - (change.PreviousValue is null ? 0 : 1));
        }
    }

    private sealed class Scope(Action end) : IDisposable
    {
        public void Dispose() => end();
    }

    private sealed class Polling(TestTime time) : TimeProvider
    {
        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => time.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new TestTimer(time, null, callback, state);
            timer.Change(dueTime, period);
            return timer;
        }
    }
}
