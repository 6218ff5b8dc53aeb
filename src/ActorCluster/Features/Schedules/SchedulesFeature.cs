using ActorCluster.Background;
using ActorCluster.Core.Schedules;
using ActorCluster.Http.Routing;
using ActorCluster.Sagas;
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

    public override void Declare(RouteTable routes) => Http.Schedules.SchedulesApi.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) =>
        replica.View.Counts?.Schedules[ScheduleState.Failing] is > 0 and var count
        && replica.Log.Admission.Capacity.ProblemOf(OperationCost.BulkData.LimitsFor(0)) is { } problem
            ? [$"{PlainText.Count(count, "schedule", "schedules")} cannot fire while {problem}"]
            : [];

    public override IEnumerable<Concern> ClusterConcerns(Replica replica) =>
        replica.View.Counts?.Schedules[ScheduleState.Failing] is > 0 and var failing
            ? [new(PlainText.Count(failing, "schedule is failing", "schedules are failing"), "schedules")]
            : [];

    public override IEnumerable<Metric> Metrics(Replica replica) =>
    [
        Metric.Gauges("schedules", "{schedule}", "Schedules by status.",
            () => replica.View.Counts is { } counts ? Metric.ByWord<ScheduleState>("status", each => counts.Schedules[each]) : [],
            "status"),
        Metric.Counters("schedule.occurrences", "{occurrence}", "Occurrences of all schedules in the cluster, by outcome.",
            () => replica.View.Counts is { } counts ? Metric.ByWord<RunOutcome>("outcome", each => counts.Schedules[each]) : [],
            "outcome"),
    ];
}

internal static class ScheduleServices
{
    extension(Replica replica)
    {
        public ScheduleService Schedules => replica.Services.Get<ScheduleService>();
    }
}
