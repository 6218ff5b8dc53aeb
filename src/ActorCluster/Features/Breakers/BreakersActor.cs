using Akka;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Breakers;

/// <summary>
/// /user/breakers supervises one actor for each dependency, and that actor's life is the circuit. It fails whenever one of its calls does.
/// <code>
/// closed      the actor lives      a failure within the thresholds: Resume; beyond them: Stop
/// open        there is no actor    after the back-off, a new one starts
/// half-open   the new actor        its one call succeeds: closed; that call fails: Stop, and a longer back-off
/// </code>
/// Calls run where their callers are, and read the living actor's <see cref="Circuit"/> from the <see cref="Breaker"/>. So only a failure
/// costs a message. Its caller gets <see cref="Done"/> once the actor has been resumed, or has stopped.
/// </summary>
internal sealed class BreakersActor : ReceiveActor
{
    public const string Name = "breakers";

    private const int MaxNameLength = 100;

    private readonly Dictionary<Circuit, Child> _children = [];
    private readonly Dictionary<Breaker, ITimer> _backoffs = [];

    /// <summary>A test's clock need not stop for a back-off, because the next call begins the trial if the timer is late.</summary>
    private readonly TimeProvider _time = TimeSetup.Of(Context.System)?.Skipping?.ForPolling ?? TimeSetup.TimeOf(Context.System);
    private long _started;

    public BreakersActor()
    {
        Receive<CallFailure>(PassOn);
        Receive<Stopped>(stopped => Open(stopped.Circuit));
        Receive<BackoffOver>(over => over.Breaker.BeginTrial(over.Opening));
        Receive<Replace>(replace =>
        {
            EndBackoff(replace.Breaker);
            if (replace.Old is not null && _children.TryGetValue(replace.Old, out var child))
            {
                Context.Stop(child.Actor);
            }

            if (replace.New is not null)
            {
                Start(replace.New);
            }
        });
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(Decide, loggingEnabled: false);

    protected override void PostStop()
    {
        foreach (var timer in _backoffs.Values)
        {
            timer.Dispose();
        }
    }

    private void PassOn(CallFailure failure)
    {
        if (!_children.TryGetValue(failure.Circuit, out var child))
        {
            Sender.Tell(Done.Instance);
            return;
        }

        child.Callers.Enqueue(Sender);
        child.Actor.Tell(failure);
    }

    private Directive Decide(Exception cause)
    {
        if (cause is not CallFailedException { Failure: var failure })
        {
            return Directive.Escalate;
        }

        if (failure.Circuit.Breaker.IsTooMany(failure))
        {
            return Directive.Stop;
        }

        _children[failure.Circuit].Callers.Dequeue().Tell(Done.Instance);
        return Directive.Resume;
    }

    private void Start(Circuit circuit)
    {
        var dependency = circuit.Breaker.Dependency;
        var name = $"{Uri.EscapeDataString(dependency[..Math.Min(dependency.Length, MaxNameLength)])}-{++_started}";
        _children[circuit] = new(Context.WatchWith(Context.ActorOf(Props.Create<DependencyActor>(), name), new Stopped(circuit)), []);
    }

    private void Open(Circuit circuit)
    {
        if (circuit.Breaker.Open(circuit) is var (opening, backoff))
        {
            var self = Self;
            var over = new BackoffOver(circuit.Breaker, opening);
            EndBackoff(circuit.Breaker);
            _backoffs[circuit.Breaker] = _time.CreateTimer(_ => self.Tell(over), null, backoff, Timeout.InfiniteTimeSpan);
        }

        _children.Remove(circuit, out var child);
        while (child!.Callers.TryDequeue(out var caller))
        {
            caller.Tell(Done.Instance);
        }
    }

    private void EndBackoff(Breaker breaker)
    {
        if (_backoffs.Remove(breaker, out var timer))
        {
            timer.Dispose();
        }
    }

    /// <summary>A breaker is new, begins a trial, or is reset, isolated or forgotten.</summary>
    internal sealed record Replace(Breaker Breaker, Circuit? Old, Circuit? New) : IDeadLetterSuppression;

    /// <summary>The back-off after a breaker's opening with this number has passed.</summary>
    private sealed record BackoffOver(Breaker Breaker, long Opening) : IDeadLetterSuppression;

    private sealed record Stopped(Circuit Circuit) : IDeadLetterSuppression;

    /// <summary>A dependency's actor, and the callers of the failures in its mailbox, in their order.</summary>
    private sealed record Child(IActorRef Actor, Queue<IActorRef> Callers);

    private sealed class DependencyActor : ReceiveActor
    {
        public DependencyActor() => Receive<CallFailure>(failure => throw new CallFailedException(failure));
    }

    private sealed class CallFailedException(CallFailure failure) : Exception(failure.Message)
    {
        public CallFailure Failure => failure;
    }
}
