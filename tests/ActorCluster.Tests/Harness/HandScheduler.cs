using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ActorCluster.Tests.Harness;

/// <summary>
/// A scheduler all of whose clocks stand still until a test moves them: <c>akka.scheduler.implementation</c>. Akka.NET's own TestScheduler
/// moves the wall clock alone, while most of the product looks at the monotonic one.
/// </summary>
public sealed class HandScheduler(Config scheduler, ILoggingAdapter log) : SchedulerBase(scheduler, log)
{
    private readonly Lock _gate = new();
    private readonly PriorityQueue<Timer, (TimeSpan Due, long Order)> _timers = new();
    private TimeSpan _now;
    private long _order;

    /// <summary>Has an actor system use it.</summary>
    public static string Hocon => $"akka.scheduler.implementation = \"{typeof(HandScheduler).AssemblyQualifiedName}\"";

    /// <inheritdoc/>
    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    /// <summary>By how much the clock moves after each look, as it does where a thread is kept waiting between two looks.</summary>
    public TimeSpan MovesAfterLook { get; set; }

    /// <inheritdoc/>
    public override TimeSpan HighResMonotonicClock
    {
        get
        {
            lock (_gate)
            {
                var shown = _now;
                _now += MovesAfterLook;
                return shown;
            }
        }
    }

    /// <inheritdoc/>
    protected override DateTimeOffset TimeNow => DateTimeOffset.UnixEpoch + HighResMonotonicClock;

    /// <summary>Lets time pass; what is due meanwhile happens here, each at its time.</summary>
    public void Advance(TimeSpan span)
    {
        var end = HighResMonotonicClock + span;
        while (TakeDue(end) is { } timer)
        {
            timer.Action();
            if (timer.Interval is { } interval)
            {
                Schedule(interval, timer);
            }
        }
    }

    /// <inheritdoc/>
    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Schedule(delay, new Timer(() => receiver.Tell(message, sender), null, cancelable));

    /// <inheritdoc/>
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Schedule(initialDelay, new Timer(() => receiver.Tell(message, sender), interval, cancelable));

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Schedule(delay, new Timer(action, null, cancelable));

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        Schedule(delay, new Timer(action.Run, null, cancelable));

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        Schedule(initialDelay, new Timer(action, interval, cancelable));

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        Schedule(initialDelay, new Timer(action.Run, interval, cancelable));

    private void Schedule(TimeSpan delay, Timer timer)
    {
        lock (_gate)
        {
            _timers.Enqueue(timer, (_now + delay, _order++));
        }
    }

    /// <summary>The next timer that is due by a time, which it is then; null where none is any more.</summary>
    private Timer? TakeDue(TimeSpan end)
    {
        lock (_gate)
        {
            while (_timers.TryPeek(out var timer, out var at) && at.Due <= end)
            {
                _timers.Dequeue();
                if (timer.Cancelable?.IsCancellationRequested != true)
                {
                    _now = at.Due > _now ? at.Due : _now;
                    return timer;
                }
            }

            _now = end;
            return null;
        }
    }

    private sealed record Timer(Action Action, TimeSpan? Interval, ICancelable? Cancelable);
}
