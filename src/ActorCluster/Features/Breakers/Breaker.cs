using System.Globalization;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Breakers;

/// <summary>
/// What callers see of one dependency: the <see cref="Circuit"/> of its actor while there is one, the counts and the back-off. Callers
/// count here, so that a success costs no message. Only <see cref="BreakersActor"/> opens it. Thread-safe.
/// </summary>
internal sealed class Breaker
{
    private readonly Lock _gate = new();
    private readonly ActorSystem _system;
    private readonly IActorRef _supervisor;
    private readonly TimeProvider _time;
    private volatile Circuit? _circuit;
    private bool _isIsolated;
    private bool _isRetired;
    private TimeSpan _backoff;
    private TimeSpan _restartAt;
    private int _active;
    private long _openings;
    private long _succeeded;
    private long _failed;
    private long _slow;
    private long _refused;
    private string? _reason;

    public Breaker(string dependency, BreakerRule rule, ActorSystem system, IActorRef supervisor)
    {
        Dependency = dependency;
        Rule = rule;
        _system = system;
        _supervisor = supervisor;
        _time = TimeSetup.TimeOf(system);
        Calls = new(this, _time);
        Replace(new(this));
    }

    public string Dependency { get; }

    public BreakerRule Rule { get; }

    public GuardedCalls Calls { get; }

    /// <summary>Null while the dependency has no actor.</summary>
    public Circuit? Circuit => _circuit;

    /// <summary>Whether sagas or web hooks have called through it.</summary>
    public bool IsOfLeader { get; set; }

    /// <summary>Set if its calls run and are counted elsewhere. It is called when <see cref="Circuit"/> has changed.</summary>
    public Action? Follower { get; set; }

    /// <summary>The <see cref="CallFailure.Type"/> that has last opened it.</summary>
    public string? ErrorType { get; private set; }

    public TimeSpan Now => TimeSpan.FromTicks(_time.GetTimestamp());

    /// <summary>A new actor counts as open until its probe begins.</summary>
    private BreakerState State => _circuit switch
    {
        null => _isIsolated ? BreakerState.Isolated : BreakerState.Open,
        { IsOnTrial: false } => BreakerState.Closed,
        { HasProbe: true } => BreakerState.HalfOpen,
        _ => BreakerState.Open,
    };

    /// <summary>When it is worth asking again. While a probe is in flight: after as long as that may take.</summary>
    private TimeSpan RefusedFor => State switch
    {
        BreakerState.Open when _circuit is null => TimeSpan.FromTicks(Math.Max(0, (_restartAt - Now).Ticks)),
        BreakerState.HalfOpen => Rule.CallTimeout,
        BreakerState.Isolated => Rule.ResetAfter,
        _ => TimeSpan.Zero,
    };

    public static string Seconds(TimeSpan span) => span.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture);

    /// <summary>A call at the very end of a back-off can overtake the supervisor's timer.</summary>
    public void BeginTrialIfDue()
    {
        lock (_gate)
        {
            if (_circuit is null && Now >= _restartAt)
            {
                BeginTrial(_openings);
            }
        }
    }

    /// <summary>Lets a call in. It ends with <see cref="Leave"/>, whether its caller waits for that or not.</summary>
    /// <exception cref="BreakerOpenException">The call may not be made.</exception>
    public Circuit Enter()
    {
        lock (_gate)
        {
            BeginTrialIfDue();
            if (_circuit is not { HasProbe: false } circuit || (Rule.MaxConcurrent > 0 && _active >= Rule.MaxConcurrent))
            {
                _refused++;
                throw new BreakerOpenException(Dependency, _time.GetUtcNow() + RefusedFor, State) { Reason = _reason };
            }

            _active++;
            NoteProbe(circuit, isInFlight: true);
            return circuit;
        }
    }

    public void Leave()
    {
        lock (_gate)
        {
            _active--;
        }
    }

    /// <summary>Has an effect only on a circuit on trial. After a probe that was given up, the next call is the probe.</summary>
    public void NoteProbe(Circuit circuit, bool isInFlight)
    {
        if (circuit.IsOnTrial)
        {
            lock (_gate)
            {
                var before = State;
                circuit.HasProbe = isInFlight;
                Announce(before);
            }
        }
    }

    public void Succeed(Circuit circuit)
    {
        var now = Rule.CountsCalls ? Now : default;
        lock (_gate)
        {
            var before = State;
            _succeeded += Follower is null ? 1 : 0;
            if (!circuit.IsOnTrial)
            {
                circuit.Thresholds.AddSuccess(now);
            }

            circuit.IsOnTrial = false;
            circuit.HasProbe = false;
            Announce(before);
        }
    }

    /// <summary>Waits for the supervisor's decision, so that the caller's next call meets its result.</summary>
    public Task FailAsync(CallFailure failure)
    {
        lock (_gate)
        {
            if (Follower is null)
            {
                _failed += failure.IsFailure ? 1 : 0;
                _succeeded += failure.IsFailure ? 0 : 1;
                _slow += failure.IsSlow ? 1 : 0;
            }
        }

        return Task.WhenAny(_supervisor.Ask(failure), _system.WhenTerminated);
    }

    /// <summary>For the supervisor's strategy: counts a failure, and returns whether the actor must stop.</summary>
    public bool IsTooMany(CallFailure failure)
    {
        lock (_gate)
        {
            var circuit = failure.Circuit;
            var isTooMany = circuit.IsOnTrial || circuit.Thresholds.AddFailure(Now, failure.IsFailure, failure.IsSlow);
            circuit.Cause = isTooMany ? failure : null;
            return isTooMany;
        }
    }

    /// <summary>For the supervisor: an actor has stopped. Returns null if it had been replaced, so that no back-off follows.</summary>
    public (long Opening, TimeSpan Backoff)? Open(Circuit stopped)
    {
        lock (_gate)
        {
            if (stopped != _circuit || _isRetired)
            {
                return null;
            }

            var before = State;
            _backoff = Thresholds.BackoffAfter(Rule, stopped.IsOnTrial ? _backoff : null);
            _restartAt = Now + _backoff;
            _reason = stopped.Cause?.Reason ?? "its actor was stopped";
            ErrorType = stopped.Cause?.Type;
            _openings++;
            Show(null, before);
            return (_openings, _backoff);
        }
    }

    /// <summary>Has the next actor started, unless that opening is no longer the breaker's state.</summary>
    public void BeginTrial(long opening)
    {
        lock (_gate)
        {
            if (_circuit is null && !_isIsolated && !_isRetired && opening == _openings)
            {
                Replace(new(this) { IsOnTrial = true });
                Show(_circuit, BreakerState.Open);
            }
        }
    }

    /// <summary>Refuses all calls from now on.</summary>
    public BreakerStatus Isolate() => Override(isIsolated: true, "isolated by hand");

    /// <summary>Closes it, whatever has opened it.</summary>
    public BreakerStatus Reset() => Override(isIsolated: false, reason: null);

    /// <summary>Stops the actor for good. Calls that still hold the breaker go on as it stands.</summary>
    public void Retire()
    {
        lock (_gate)
        {
            _isRetired = true;
            _supervisor.Tell(new BreakersActor.Replace(this, _circuit, New: null), ActorRefs.NoSender);
        }
    }

    /// <summary>For a breaker with a <see cref="Follower"/>.</summary>
    public void SetCounts(int active, long succeeded, long failed)
    {
        lock (_gate)
        {
            _active = active;
            _succeeded = succeeded;
            _failed = failed;
        }
    }

    public BreakerStatus Status()
    {
        lock (_gate)
        {
            return new BreakerStatus(Dependency, State, _openings, _succeeded, _failed, _refused)
            {
                Slow = _slow,
                Active = _active,
                Reason = _reason,
                RetryAt = State == BreakerState.Open ? _time.GetUtcNow() + RefusedFor : null,
            };
        }
    }

    private BreakerStatus Override(bool isIsolated, string? reason)
    {
        lock (_gate)
        {
            if (!_isRetired)
            {
                var before = State;
                _isIsolated = isIsolated;
                _reason = reason;
                Replace(isIsolated ? null : new(this));
                Show(_circuit, before);
            }

            return Status();
        }
    }

    /// <summary>Calls may use a new circuit at once: their failures reach the supervisor after this message.</summary>
    private void Replace(Circuit? next)
    {
        _supervisor.Tell(new BreakersActor.Replace(this, _circuit, next), ActorRefs.NoSender);
        _circuit = next;
    }

    private void Show(Circuit? circuit, BreakerState before)
    {
        _circuit = circuit;
        Announce(before);
        Follower?.Invoke();
    }

    /// <summary>Within the lock, so that subscribers get the changes in their order.</summary>
    private void Announce(BreakerState before)
    {
        if (State == before)
        {
            return;
        }

        var status = Status();
        if (status.State == BreakerState.Open && _circuit is null)
        {
            _system.Log.Warning(
                "The breaker of {0} is open: calls are refused for {1} s. The last failure: {2}", Dependency, Seconds(_backoff), _reason);
        }
        else
        {
            _system.Log.Info("The breaker of {0} is {1}", Dependency, status.State);
        }

        _system.EventStream.Publish(new BreakerStateChanged(Dependency, before, status.State) { Status = status });
    }
}
