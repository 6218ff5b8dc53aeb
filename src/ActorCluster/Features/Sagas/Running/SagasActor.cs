using ActorCluster.Breakers;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Children;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Sagas.Running;

/// <summary>/user/sagas: wakes the callers that wait for a saga, and has sagas run while this node leads an unpaused space.</summary>
internal sealed class SagasActor : ReceiveActor, IWithTimers
{
    public const string Name = "sagas";

    private readonly IReplica _replica;
    private readonly CancellationTokenSource _stopping = new();
    private SagaLeader _leader;
    private IActorRef? _running;
    private long _ledTerm;

    public SagasActor(IReplica replica, SagaService service, SagaSettings settings, Signals signals, CircuitBreakers breakers)
    {
        _replica = replica;
        _leader = new SagaLeader(service, settings, TimeSetup.TimeOf(Context.System), Term: 0)
        {
            Faults = TimeSetup.Of(Context.System)?.Faults,
        };
        Receive<SagaTouched>(touched =>
        {
            if (touched.IsOver)
            {
                signals.Raise(touched.Id);
            }

            service.Stranded.Remove(touched.Id);
            _running?.Tell(touched);
        });
        Receive<LeadershipChanged>(changed =>
        {
            _ledTerm = changed.IsSelf ? changed.Term.Value : 0;
            FollowTerm(breakers);
        });
        Receive<PauseChanged>(_ => FollowTerm(breakers));
        Receive<BreakerStateChanged>(changed =>
        {
            if (changed.To == BreakerState.Closed)
            {
                _running?.Tell(changed);
            }
        });
        Receive<Contracts.StateReplaced>(_ =>
        {
            signals.RaiseAll();
            if (_leader.Term != 0)
            {
                // A snapshot has repaired this leader, and may hold sagas that it has not heard of.
                Lead(_leader.Term);
            }
        });
        Receive<SagaProbe>(probe => _running?.Forward(probe));
        Receive<ReadAnswer>(answer => Sender.Tell(answer));
        Receive<Status.Failure>(failure => Sender.Tell(failure));
        Receive<Terminated>(_ => Timers.StartSingleTimer(nameof(Replace), new Replace(), SagaActor.Pause));
        Receive<Replace>(_ => Lead(_leader.Term));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="replica">The replicated state.</param>
    /// <param name="service">Has the definitions, and shows running calls and stranded sagas to the node.</param>
    /// <param name="settings">Attempts and times.</param>
    /// <param name="signals">What <see cref="SagaService"/> waits on.</param>
    /// <param name="breakers">The node's.</param>
    public static Props Props(IReplica replica, SagaService service, SagaSettings settings, Signals signals, CircuitBreakers breakers) =>
        Akka.Actor.Props.Create(() => new SagasActor(replica, service, settings, signals, breakers));

    protected override void PreStart()
    {
        LogScope.Of(Context).Events.Subscribe(Self, typeof(LeadershipChanged));
        LogScope.Of(Context).Events.Subscribe(Self, typeof(PauseChanged));
        LogScope.Of(Context).Events.Subscribe(Self, typeof(SagaTouched));
        LogScope.Of(Context).Events.Subscribe(Self, typeof(Contracts.StateReplaced));
        Context.System.EventStream.Subscribe(Self, typeof(BreakerStateChanged));
    }

    protected override void PostStop()
    {
        LogScope.Of(Context).Events.Unsubscribe(Self);
        Context.System.EventStream.Unsubscribe(Self);
        _stopping.Cancel();
    }

    // A failed child is replaced after a pause, not restarted: its mailbox holds answers that only the failed instance understands.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    private void FollowTerm(CircuitBreakers breakers)
    {
        var term = _leader.Service.HoldsWork() ? 0 : _ledTerm;
        if (term != _leader.Term)
        {
            Lead(term);
            if (term == 0)
            {
                breakers.ResetAfterLeading();
            }
        }
    }

    /// <param name="term">0: this node runs no sagas.</param>
    private void Lead(long term)
    {
        Timers.CancelAll();
        var service = _leader.Service;
        service.Stranded.Begin(term);
        _leader.Late?.EndTerm(new OvertakenActions(_replica, service.Calls.Actions, service.Warnings, _leader.Time, _stopping.Token));
        foreach (var child in Context.GetChildren())
        {
            Context.Stop(Context.Unwatch(child));
        }

        _leader = _leader with
        {
            Term = term,
            SinceUnixMs = _leader.NowUnixMs,
            Late = new LateActions(service.Calls.Actions, service.Calls.AskMembers, term, _leader.Time),
            Early = new EarlyEvents(_replica, service.Warnings),
        };
        var (replica, leader) = (_replica, _leader);
        _running = term == 0 ? null : Context.Watch(Context.ActorOf(Akka.Actor.Props.Create(() => new SagaTermActor(replica, leader))));
    }

    private sealed record Replace;
}
