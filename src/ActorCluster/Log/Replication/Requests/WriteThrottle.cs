using ActorCluster.Core.Overload;
using ActorCluster.Machine.Wire;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replication.Requests;

/// <summary>Connects a replica's <see cref="WriteQueue"/> to its requests and the clock. Thread-safe.</summary>
internal sealed class WriteThrottle(InFlightRequests requests, NodeSettings settings, NodeView view, IScheduler scheduler)
{
    private readonly Lock _gate = new();
    private readonly WriteQueue _queue = new(settings.Requests.Timeout);

    /// <summary>Canceled commands that a leader has, by number. They keep their room, or hanging up would defeat the window.</summary>
    private readonly Dictionary<long, PendingCommand> _abandoned = [];

    private bool _isTickDue;
    private long _refusals;

    public int QueuedCount => _queue.Count;

    public long QueuedBytes => _queue.Bytes;

    public long Refusals => Volatile.Read(ref _refusals);

    /// <inheritdoc cref="WriteQueue.ThrottleTime"/>
    public TimeSpan ThrottleTime
    {
        get
        {
            lock (_gate)
            {
                return _queue.ThrottleTime(Refresh());
            }
        }
    }

    /// <inheritdoc cref="WriteQueue.WantsUpload"/>
    public bool WantsUpload(long unansweredBytes)
    {
        lock (_gate)
        {
            return _queue.WantsUpload(unansweredBytes, Refresh());
        }
    }

    /// <returns>Whether the caller may submit the command. Otherwise this class submits or refuses it.</returns>
    public bool Enter(PendingCommand pending)
    {
        lock (_gate)
        {
            // A command that was canceled already has left, and would never return its room.
            if (pending.IsCompleted)
            {
                return false;
            }

            var now = Refresh();
            if (_queue.Enter(pending, now))
            {
                return true;
            }

            SubmitAdmitted(now);
            TickSoon();
            return false;
        }
    }

    public void Leave(PendingCommand pending, bool isApplied)
    {
        lock (_gate)
        {
            if (!isApplied && pending.Task.IsCanceled && !pending.TryWithdraw())
            {
                _abandoned[pending.Number] = pending;
                TickSoon();
                return;
            }

            var now = scheduler.HighResMonotonicClock;
            _queue.Leave(pending, isApplied, now);

            // Room from a failure waits for the next tick. Submitting can fail in turn, and would recurse through the whole queue.
            if (isApplied)
            {
                SubmitAdmitted(now);
            }
        }
    }

    /// <summary>Called when a command of this node is applied after its client has gone.</summary>
    public void LeaveAbandoned(long number)
    {
        lock (_gate)
        {
            if (_abandoned.Remove(number, out var pending))
            {
                Leave(pending, isApplied: true);
            }
        }
    }

    /// <inheritdoc cref="WriteQueue.CountForeign"/>
    public void CountForeign(int size)
    {
        lock (_gate)
        {
            _queue.CountForeign(size, Refresh());
        }
    }

    /// <summary>Counts a write that was refused for lack of memory.</summary>
    public void NoteRefusal(bool isBulk)
    {
        lock (_gate)
        {
            _refusals++;
            _queue.NoteRefusal(isBulk, Refresh());
        }
    }

    /// <summary>The response to a write for which the log has had no room.</summary>
    public Answer Refusal()
    {
        lock (_gate)
        {
            return RefusalAt(Refresh());
        }
    }

    private Answer RefusalAt(TimeSpan now) => _queue.IsOverRate(now) ? Failures.OverRateLimit(view.SpaceName!) : Failures.Overloaded();

    /// <summary>Gives the queue the current limit, and returns the time.</summary>
    private TimeSpan Refresh()
    {
        _queue.Limit = requests.Rate?.Limit() ?? default;
        return scheduler.HighResMonotonicClock;
    }

    /// <summary>Runs under the lock, so that the commands keep their order.</summary>
    private void SubmitAdmitted(TimeSpan now)
    {
        while (_queue.AdmitNext(now) is PendingCommand next)
        {
            requests.Submit(next, now);
        }
    }

    private void TickSoon()
    {
        if (_isTickDue || _queue.Count + _abandoned.Count == 0)
        {
            return;
        }

        _isTickDue = true;
        try
        {
            scheduler.Advanced.ScheduleOnce(settings.Raft.Tick, Tick);
        }
        catch (SchedulerException)
        {
            requests.Close(Failures.Stopped());
        }
    }

    private void Tick()
    {
        lock (_gate)
        {
            _isTickDue = false;
            var now = Refresh();
            foreach (var lost in _abandoned.Values.Where(each => now - each.Since >= settings.Requests.Timeout).ToList())
            {
                _abandoned.Remove(lost.Number);
                _queue.Leave(lost, isApplied: false, now);
            }

            SubmitAdmitted(now);
            RefuseExpired(now);
            TickSoon();
        }
    }

    private void RefuseExpired(TimeSpan now)
    {
        var hasLeader = view.Member.Leader is not null;
        if (!hasLeader)
        {
            _queue.NoteNoLeader(now);
        }

        while (_queue.ExpireNext(now) is PendingCommand expired)
        {
            _refusals += hasLeader ? 1 : 0;
            requests.Complete(expired, hasLeader ? RefusalAt(now) : Failures.NoLeader(now - expired.Since, view.LeaderAdvice));
            SubmitAdmitted(now);
        }
    }
}

/// <summary>A named space's rate limit.</summary>
/// <param name="Limit">Returns the current limit.</param>
/// <param name="Counts">Whether a log entry counts towards it.</param>
internal sealed record SpaceRate(Func<RateLimit> Limit, Func<ReadOnlyMemory<byte>, bool> Counts);
