using ActorCluster.Background;
using ActorCluster.Client.Values;
using ActorCluster.Core.Schedules;
using ActorCluster.Routing;
using ActorCluster.Sagas;
using ActorCluster.Schedules.Routes;
using ActorCluster.Telemetry;
using ActorCluster.Workflows;
using Akka.Event;

namespace ActorCluster.Schedules;

/// <summary>Schedules, which publish events and start sagas and workflows at given times.</summary>
internal sealed class SchedulesFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new ScheduleKinds()];

    public override void Start(Replica replica)
    {
        var time = replica.Time;
        var actions = new ScheduleActions(replica, replica.SagaService, replica.WorkflowService, time);
        var log = Logging.GetLogger(replica.System, typeof(ScheduleRunner));
        var runner = new ScheduleRunner(replica, actions, () => replica.View.Auth.Current.State, time, log);
        replica.Services.Add(new ScheduleService(replica, actions, time));
        var task = replica.Background.Add(new("the firing of schedules", TaskRole.Leader, runner.StepAsync)
        {
            // One failing schedule must not delay the others for long.
            Retry = Backoff.OfMilliseconds(100, 1000),
            FollowsTestClock = true,
        });
        replica.Background.On<SchedulesTouched>(_ => task.Wake());
    }

    public override void Declare(RouteTable routes) =>
        SchedulesApi.Declare(routes.Http(RouteScope.Space, replica => new SchedulesApi(replica, replica.Schedules, replica.View.Auth)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public override IEnumerable<Concern> ClusterConcerns(Replica replica, Viewer viewer) =>
        viewer.MayRead("+schedules/") ? ScheduleMonitoring.ClusterConcerns(replica.View, replica.Capacity) : [];

    public override IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer)
    {
        var hasSchedules = Enum.GetValues<ScheduleState>().Any(state => replica.View.Counts?.Schedules[state] > 0);
        return hasSchedules && viewer.MayReadSome("+schedules/") ? ["schedules"] : [];
    }

    public override IEnumerable<Metric> Metrics(Replica replica) => ScheduleMonitoring.Metrics(replica.View);
}

internal static class ScheduleServices
{
    extension(Replica replica)
    {
        public ScheduleService Schedules => replica.Services.Get<ScheduleService>();
    }
}
