using Akka.Actor;

namespace ActorCluster.Runtime;

/// <summary>
/// Provides an actor system's time to .NET's own waits, so that a test or a seeded run that drives the scheduler drives them too. Callbacks
/// never run on the scheduler's thread. With the node's own scheduler, timers fire on the thread pool. With any other scheduler, they fire
/// in the synchronization context that created them, if there is one.
/// </summary>
internal sealed class SchedulerTime(IScheduler scheduler) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => scheduler.Now.ToUniversalTime();

    public override long GetTimestamp() => scheduler.HighResMonotonicClock.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var context = scheduler is SleepingScheduler ? null : SynchronizationContext.Current;
        var timer = new ScheduledTimer(scheduler.Advanced, Fire);
        timer.Change(dueTime, period);
        return timer;

        void Fire()
        {
            if (context is null)
            {
                ThreadPool.QueueUserWorkItem(callback.Invoke, state);
            }
            else
            {
                context.Post(callback.Invoke, state);
            }
        }
    }

    private sealed class ScheduledTimer(IActionScheduler scheduler, Action fire) : ITimer
    {
        private readonly Lock _gate = new();
        private Cancelable? _scheduled;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_gate)
            {
                _scheduled?.Cancel();
                _scheduled = null;
                if (_isDisposed)
                {
                    return false;
                }

                if (dueTime == Timeout.InfiniteTimeSpan)
                {
                    return true;
                }

                _scheduled = new Cancelable(scheduler);
                if (period > TimeSpan.Zero)
                {
                    scheduler.ScheduleRepeatedly(dueTime, period, fire, _scheduled);
                }
                else
                {
                    scheduler.ScheduleOnce(dueTime, fire, _scheduled);
                }

                return true;
            }
        }

        public void Dispose()
        {
            lock (_gate)
            {
                _isDisposed = true;
                _scheduled?.Cancel();
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
