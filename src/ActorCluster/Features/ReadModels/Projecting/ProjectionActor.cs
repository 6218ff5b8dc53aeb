using ActorCluster.ReadModels.Stores;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>Runs the steps of a <see cref="ProjectionLane"/> on a thread of its own, so that a slow database delays nothing else.</summary>
internal sealed class ProjectionActor : ReceiveActor, IWithTimers
{
    public const string Dispatcher = "akka.actor.read-model-dispatcher";

    private readonly ProjectionLane _lane;

    public ProjectionActor(ModelState state, Lane lane, ReadModelParts parts)
    {
        var self = Self;
        _lane = new ProjectionLane(state, lane, parts, LogScope.LoggerOf(Context));
        _lane.State.Step = () => self.Tell(Message.Step, ActorRefs.NoSender);
        ReceiveAsync<Message>(message => message == Message.Step, async _ =>
        {
            await _lane.StepAsync(_lane.State.BeginStep());
            self.Tell(Message.Stepped, ActorRefs.NoSender);
        });
        Receive<Message>(message => message == Message.Look, _ => _lane.State.Look());
        Receive<Message>(_ =>
        {
            if (_lane.Interval is { } interval && !Timers.IsTimerActive(Message.Look))
            {
                Timers.StartSingleTimer(Message.Look, Message.Look, interval);
            }
        });

        // The lane may have been woken before this actor was there. The next lane waits until the live one has it look.
        self.Tell(Message.Step);
        if (lane == Lane.Live)
        {
            _lane.State.Look();
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ModelState state, Lane lane, ReadModelParts parts) =>
        Akka.Actor.Props.Create(() => new ProjectionActor(state, lane, parts)).WithDispatcher(Dispatcher);

    protected override void PostStop() => _lane.Dispose();

    private sealed record Message(string Name) : IDeadLetterSuppression, INoSerializationVerificationNeeded
    {
        public static readonly Message Step = new(nameof(Step));
        public static readonly Message Stepped = new(nameof(Stepped));
        public static readonly Message Look = new(nameof(Look));
    }
}
