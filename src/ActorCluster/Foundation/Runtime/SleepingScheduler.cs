using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ActorCluster;

/// <summary>
/// Runs an actor system's timers on one thread that sleeps until the next timer is due (<c>akka.scheduler.implementation</c>). Akka.NET's
/// own scheduler wakes up every 10 ms, even in an idle node, and its timers are up to 10 ms late.
/// </summary>
internal sealed class SleepingScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    private const int MinSweepCount = 1024;

    // Not a Lock, because the thread calls Monitor.Wait on this object.
    private readonly object _gate = new();
    private readonly PriorityQueue<Work, (TimeSpan Due, long Order)> _waiting = new();
    private readonly Thread _thread;
    private TimeSpan _wakesAt = TimeSpan.MaxValue;
    private long _order;
    private int _sweepAt = MinSweepCount;
    private bool _isDisposed;

    /// <summary>Akka.NET calls this constructor when it creates an actor system.</summary>
    public SleepingScheduler(Config scheduler, ILoggingAdapter log)
        : base(scheduler, log)
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "timers" };
        _thread.Start();
    }

    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    public override TimeSpan HighResMonotonicClock => Stopwatch.GetElapsedTime(0);

    /// <summary>The time of day. A node replaces it before its actors start.</summary>
    public ClusterClock Clock { get; set; } = new(TimeProvider.System);

    protected override DateTimeOffset TimeNow => Clock.Now;

    /// <summary>Stops the thread. Pending timers fire now, as with Akka.NET's scheduler, so that no await hangs forever.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Monitor.Pulse(_gate);
        }

        if (_thread != Thread.CurrentThread)
        {
            _thread.Join();
        }
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Schedule(delay, null, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Schedule(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Schedule(delay, null, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        Schedule(delay, null, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        Schedule(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        Schedule(initialDelay, interval, action.Run, cancelable);

    private void Schedule(TimeSpan delay, TimeSpan? interval, Action action, ICancelable? cancelable)
    {
        lock (_gate)
        {
            if (_isDisposed)
            {
                throw new SchedulerException("the actor system has ended, and its timers with it");
            }

            if (_waiting.Count >= _sweepAt)
            {
                DropCancelled();
            }

            Enqueue(HighResMonotonicClock + delay, new Work(action, interval, cancelable));
        }
    }

    /// <summary>Removes cancelled timers. Most timers are timeouts, which are cancelled long before they are due.</summary>
    public void DropCancelled()
    {
        lock (_gate)
        {
            var kept = _waiting.UnorderedItems.Where(timer => !timer.Element.IsCancelled).ToList();
            _waiting.Clear();
            _waiting.EnqueueRange(kept);
            _sweepAt = Math.Max(MinSweepCount, 2 * kept.Count);
        }
    }

    private void Enqueue(TimeSpan due, Work work)
    {
        _waiting.Enqueue(work, (due, _order++));
        if (due < _wakesAt)
        {
            Monitor.Pulse(_gate);
        }
    }

    private void Run()
    {
        while (TakeDue() is { } work)
        {
            work.Do(Log);
        }
    }

    /// <summary>Sleeps until a timer is due. Returns null once the scheduler is disposed and no timer is left.</summary>
    private Work? TakeDue()
    {
        lock (_gate)
        {
            while (true)
            {
                var isEmpty = !_waiting.TryPeek(out var next, out var at);
                var now = HighResMonotonicClock;
                if (isEmpty && _isDisposed)
                {
                    return null;
                }

                if (!isEmpty && (at.Due <= now || _isDisposed || next!.IsCancelled))
                {
                    _waiting.Dequeue();
                    if (next!.Interval is { } interval && !next.IsCancelled && !_isDisposed)
                    {
                        Enqueue(now + interval, next);
                    }

                    return next;
                }

                _wakesAt = isEmpty ? TimeSpan.MaxValue : at.Due;
                var sleep = isEmpty ? Timeout.Infinite : Math.Min(Math.Ceiling((at.Due - now).TotalMilliseconds), int.MaxValue);
                Monitor.Wait(_gate, (int)sleep);
                _wakesAt = TimeSpan.Zero;
            }
        }
    }

    private sealed record Work(Action Action, TimeSpan? Interval, ICancelable? Cancelable)
    {
        public bool IsCancelled => Cancelable is { IsCancellationRequested: true };

        /// <summary>Runs the action and logs any exception, so that the other timers keep running.</summary>
        public void Do(ILoggingAdapter log)
        {
            if (IsCancelled)
            {
                return;
            }

            try
            {
                Action();
            }
            catch (Exception cause)
            {
                log.Error(cause, "a timer failed");
            }
        }
    }
}
