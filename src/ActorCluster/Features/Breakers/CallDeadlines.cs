namespace ActorCluster.Breakers;

/// <summary>
/// Cancels calls that take longer than a breaker allows. All have the same limit, so they are due in the order in which they began, and one
/// timer does for all of them.
/// </summary>
internal sealed class CallDeadlines(TimeSpan limit, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Deadline> _waiting = [];
    private ITimer? _timer;
    private bool _isArmed;
    private bool _isClosed;

    /// <summary>Begins to watch a call.</summary>
    public Deadline Watch(CancellationTokenSource call)
    {
        var deadline = new Deadline(call, time.GetTimestamp() + limit.Ticks);
        lock (_gate)
        {
            if (!_isClosed)
            {
                _waiting.AddLast(deadline.Place);
                if (!_isArmed)
                {
                    Arm(limit);
                }

                return deadline;
            }
        }

        call.Cancel();
        return deadline;
    }

    /// <summary>The call has ended.</summary>
    public void Forget(Deadline deadline)
    {
        lock (_gate)
        {
            if (deadline.Place.List is not null)
            {
                _waiting.Remove(deadline.Place);
            }
        }
    }

    /// <summary>The node stops, and its timers with it: cancels all calls.</summary>
    public void Close()
    {
        List<Deadline> all;
        lock (_gate)
        {
            _isClosed = true;
            _timer?.Dispose();
            all = [.. _waiting];
            _waiting.Clear();
        }

        all.ForEach(Cancel);
    }

    private void Arm(TimeSpan after)
    {
        _isArmed = true;
        _timer ??= time.CreateTimer(_ => Expire(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(after, Timeout.InfiniteTimeSpan);
    }

    private void Expire()
    {
        List<Deadline> due = [];
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            _isArmed = false;
            var now = time.GetTimestamp();
            while (_waiting.First is { } first)
            {
                if (first.Value.At > now)
                {
                    Arm(TimeSpan.FromTicks(first.Value.At - now));
                    break;
                }

                _waiting.Remove(first);
                first.Value.HasPassed = true;
                due.Add(first.Value);
            }
        }

        due.ForEach(Cancel);
    }

    private static void Cancel(Deadline deadline)
    {
        try
        {
            // What the call has registered runs on threads of its own: it must not hold up the others.
            deadline.Call.CancelAsync().Observe("the cancellation of a guarded call");
        }
        catch (ObjectDisposedException)
        {
            // The call has ended in this moment.
        }
    }

    /// <summary>When a call is cancelled.</summary>
    internal sealed class Deadline
    {
        public Deadline(CancellationTokenSource call, long at) => (Call, At, Place) = (call, at, new LinkedListNode<Deadline>(this));

        public CancellationTokenSource Call { get; }

        /// <summary>By the clock of the time provider, which counts ticks.</summary>
        public long At { get; }

        public LinkedListNode<Deadline> Place { get; }

        /// <summary>The call was cancelled because it took too long.</summary>
        public bool HasPassed { get; set; }
    }
}
