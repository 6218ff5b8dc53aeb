using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Telemetry;
using static ActorCluster.Telemetry.Metric;

namespace ActorCluster.Workflows;

/// <summary>The metrics of workflows.</summary>
internal static class WorkflowMonitoring
{
    public static IEnumerable<Metric> Metrics(WorkflowService service, WorkflowHealth health) =>
    [
        Gauges("workflows", "{instance}", "Workflow instances by status.",
            () => service.Counts is { } counts ? ByWord<WorkflowStatus>("status", each => counts.ByStatus.GetValueOrDefault(each)) : [],
            "status"),
        Gauges("workflow.items", "{item}", "Work items of workflows by state: queued, leased or parked.",
            () => service.Counts is { } all ? [Items("queued", all.Queued), Items("leased", all.Leased), Items("parked", all.Parked)] : [],
            "state"),
        Gauges("workflow.problems", "{problem}", "Parked items, unserved queues, and instances with any other problem.",
            () => ByWord<WaitProblem>("problem", problem => health.CountOf(problem)), "problem"),
        Gauges("workflow.queue.age", "s", "Time for which the oldest item of a queue has waited for a worker.",
            () => QueueAges(health), "kind", "name", "version", "hub"),
        Gauges("workflow.activity.age", "s", "Time for which the oldest running attempt of an activity has run.",
            () => health.Ages.Running.Select(run => new Sample(health.AgeOf(run.SinceUnixMs).TotalSeconds, new Tag("name", run.Activity))),
            "name"),
        Gauges("workflow.held_calls", "{call}", "Calls of an activity that wait behind open circuits, with the last error's type.",
            () => health.Held.All.Select(each => new Sample(each.Waiting, new("name", each.Name), new("error", each.LastFailed.ErrorType))),
            "name", "error"),
        Gauges("workflow.workers", "{worker}", "Workers that are connected to any node.",
            () => service.Counts is { } counts ? [new Sample(counts.Workers)] : []),
    ];

    private static Sample Items(string state, long count) => new(count, new Tag("state", state));

    private static IEnumerable<Sample> QueueAges(WorkflowHealth health) => health.Ages.Queues.Select(each => new Sample(
        health.AgeOf(each.SinceUnixMs).TotalSeconds,
        new("kind", Words.Of(each.Queue.Kind)), new("name", each.Queue.Name), new("version", each.Queue.Version),
        new("hub", each.Queue.Hub)));
}
