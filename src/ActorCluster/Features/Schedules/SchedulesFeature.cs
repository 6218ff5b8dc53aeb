using ActorCluster.Core.Schedules;
using ActorCluster.Machine;
using ActorCluster.Modules;
using ActorCluster.Sagas;
using ActorCluster.Workflows;
using Akka.Event;

namespace ActorCluster.Schedules;

/// <summary>Schedules, which publish events and start sagas and workflows at given times.</summary>
internal sealed class SchedulesFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [new ScheduleKinds()];

    public override void Start(Replica replica)
    {
        var scope = replica.Scope;
        var time = new SchedulerTime(replica.System.Scheduler);
        var actions = new ScheduleActions(replica, replica.SagaService, replica.WorkflowService, time);
        var log = Logging.GetLogger(replica.System, typeof(ScheduleRunner));
        var runner = new ScheduleRunner(replica, actions, () => replica.View.Auth.Current.State, time, log);
        replica.Services.Add(new ScheduleService(replica, actions, runner, time));
        var actor = scope.ActorOf(SchedulesActor.Props(runner), SchedulesActor.Name);
        scope.Events.Subscribe(actor, typeof(LeadershipChanged));
        scope.Events.Subscribe(actor, typeof(SchedulesTouched));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}

internal static class ScheduleServices
{
    extension(Replica replica)
    {
        public ScheduleService Schedules => replica.Services.Get<ScheduleService>();
    }
}
