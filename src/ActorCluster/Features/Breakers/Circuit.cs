using ActorCluster.Settings;

namespace ActorCluster.Breakers;

/// <summary>The state of a circuit breaker.</summary>
public enum BreakerState
{
    /// <summary>Calls are made.</summary>
    Closed,

    /// <summary>Calls are refused.</summary>
    Open,

    /// <summary>One call is made, to see; the others are refused.</summary>
    HalfOpen,

    /// <summary>Calls are refused until the breaker is reset by hand.</summary>
    Isolated,
}

/// <summary>
/// The rules of a circuit breaker. Pure: time is handed in, as that of a clock that only goes forward.
/// <code>
/// Closed   --too many calls failed or were slow----> Open
/// Open     --the first call after its rest---------> HalfOpen, and this call is the probe
/// HalfOpen --the probe succeeds--------------------> Closed
/// HalfOpen --the probe fails or is slow------------> Open, for twice as long up to max-reset-after
/// any      --by hand-------------------------------> Isolated, or Closed
/// </code>
/// A call belongs to the state in which it was let in: what an earlier state's call ends in changes nothing any more.
/// </summary>
internal sealed class Circuit(BreakerRule rule)
{
    private readonly Queue<TimeSpan> _failures = new();
    private readonly CallWindow _calls = new(rule.FailureWindow);
    private TimeSpan _openedAt;
    private TimeSpan _rest = rule.ResetAfter;
    private TimeSpan _nextRest = rule.ResetAfter;

    public BreakerState State { get; private set; }

    /// <summary>Counts the states, so that a call knows its own.</summary>
    public int Epoch { get; private set; }

    /// <summary>How often it opened because of failed or slow calls.</summary>
    public long Openings { get; private set; }

    /// <summary>Calls that were let in and have not ended.</summary>
    public int Active { get; private set; }

    /// <summary>Whether a call may be made now. Each call that was let in ends with <see cref="Leave"/>.</summary>
    public bool TryEnter(TimeSpan now)
    {
        if (rule.MaxConcurrent > 0 && Active >= rule.MaxConcurrent)
        {
            return false;
        }

        if (State == BreakerState.Open && now - _openedAt >= _rest)
        {
            MoveTo(BreakerState.HalfOpen);
        }
        else if (State != BreakerState.Closed)
        {
            return false;
        }

        Active++;
        return true;
    }

    /// <summary>A call is over, whether its caller has waited for that or not.</summary>
    public void Leave() => Active--;

    /// <summary>When it is worth asking again. While a probe is under way: after as long as it may take.</summary>
    public TimeSpan RefusedFor(TimeSpan now) => State switch
    {
        BreakerState.Open when _openedAt + _rest > now => _openedAt + _rest - now,
        BreakerState.HalfOpen => rule.CallTimeout,
        BreakerState.Isolated => rule.ResetAfter,
        _ => TimeSpan.Zero,
    };

    public void Succeeded(int epoch, TimeSpan now)
    {
        if (epoch != Epoch)
        {
            return;
        }

        if (State == BreakerState.HalfOpen)
        {
            Close();
        }
        else if (rule.CountsCalls)
        {
            _calls.Add(now, isFailure: false, isSlow: false);
        }
    }

    /// <summary>A call has failed, or succeeded slowly, or failed slowly.</summary>
    public void Failed(int epoch, TimeSpan now, bool isFailure = true, bool isSlow = false)
    {
        if (epoch != Epoch)
        {
            return;
        }

        _calls.Add(now, isFailure, isSlow);
        if (isFailure)
        {
            _failures.Enqueue(now);
        }

        while (_failures.TryPeek(out var oldest) && now - oldest > rule.FailureWindow)
        {
            _failures.Dequeue();
        }

        if (State == BreakerState.HalfOpen || HasTooMany(now))
        {
            (_openedAt, _rest) = (now, _nextRest);
            _nextRest = TimeSpan.FromTicks(Math.Max(_rest.Ticks, Math.Min(2 * _rest.Ticks, rule.MaxResetAfter.Ticks)));
            Openings++;
            MoveTo(BreakerState.Open);
        }
    }

    /// <summary>A probe was given up by its caller: nothing is known, the next call is the probe.</summary>
    public void Abandoned(int epoch)
    {
        if (epoch == Epoch && State == BreakerState.HalfOpen)
        {
            MoveTo(BreakerState.Open);
        }
    }

    /// <summary>By hand: no call is made until <see cref="Close"/>.</summary>
    public void Isolate() => MoveTo(BreakerState.Isolated);

    /// <summary>All is forgotten that spoke against the dependency.</summary>
    public void Close()
    {
        _nextRest = rule.ResetAfter;
        MoveTo(BreakerState.Closed);
    }

    private bool HasTooMany(TimeSpan now)
    {
        var (calls, failures, slow) = rule.CountsCalls ? _calls.Sum(now) : default;
        var isEnough = calls >= rule.MinCalls;
        return (rule.FailureRatio > 0 ? isEnough && (double)failures / calls >= rule.FailureRatio : _failures.Count >= rule.MaxFailures)
            || (rule.SlowCall > TimeSpan.Zero && isEnough && (double)slow / calls >= rule.SlowRatio);
    }

    private void MoveTo(BreakerState state)
    {
        State = state;
        Epoch++;
        _failures.Clear();
        _calls.Clear();
    }
}
