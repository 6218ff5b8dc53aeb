using ActorCluster.Admission;
using ActorCluster.Core.Schedules;
using ActorCluster.Telemetry;

namespace ActorCluster.Schedules;

/// <summary>The warnings and metrics of schedules.</summary>
internal static class ScheduleMonitoring
{
    public static IEnumerable<Concern> ClusterConcerns(NodeView view, NodeCapacity capacity)
    {
        if (view.Counts?.Schedules[ScheduleState.Failing] is > 0 and var count)
        {
            var text = capacity.ProblemOf(OperationCost.BulkData.LimitsFor(0)) is { } problem
                ? $"{PlainText.Count(count, "schedule", "schedules")} cannot fire while {problem}"
                : $"{PlainText.Count(count, "schedule is", "schedules are")} failing: see 'actorcluster schedule list'";
            yield return new(text, "schedules");
        }
    }

    public static IEnumerable<Metric> Metrics(NodeView view) =>
    [
        Metric.Gauges("schedules", "{schedule}", "Schedules by status.",
            () => view.Counts is { } counts ? Metric.ByWord<ScheduleState>("status", each => counts.Schedules[each]) : [],
            "status"),
        Metric.Counters("schedule.occurrences", "{occurrence}", "Occurrences of all schedules in the cluster, by outcome.",
            () => view.Counts is { } counts ? Metric.ByWord<RunOutcome>("outcome", each => counts.Schedules[each]) : [],
            "outcome"),
    ];
}
