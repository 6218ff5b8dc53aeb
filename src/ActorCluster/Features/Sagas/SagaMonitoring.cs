using ActorCluster.Breakers;
using ActorCluster.Telemetry;

namespace ActorCluster.Sagas;

/// <summary>The warnings and metrics of sagas.</summary>
internal sealed class SagaMonitoring(SagaService sagas, NodeView view, ReplicaGroup group, CircuitBreakers breakers, TimeProvider time)
{
    private const string StuckAdvice = "'actorcluster saga list --status stuck' lists them";
    private const int MaxSteps = 5;
    private const int MinFailuresShown = 3;

    /// <summary>The number of sagas by status; empty for a viewer who may not list them all.</summary>
    public static Dictionary<string, int> CountsShownTo(Viewer viewer, NodeView view) => viewer.MayRead("+sagas/")
        ? Enum.GetValues<Core.Sagas.SagaStatus>().ToDictionary(SagaJson.StatusWord, status => view.Counts?.SagasOf(status) ?? 0)
        : [];

    public IEnumerable<string> Warnings(bool withCauses)
    {
        string[] waiting = group.IsDefault && sagas.Connections is { IsAwaited: true }
            ? [$"calls of sagas wait because {OpenFiles.ForCalls} are under way: look for a slow service, or raise 'ulimit -n'"]
            : [];
        return [.. waiting, .. sagas.Stranded.Warnings(withCauses), .. sagas.Warnings?.Current(withCauses) ?? []];
    }

    public IEnumerable<Metric> Metrics() =>
    [
        Metric.Gauges("sagas", "{saga}", "Sagas by status.",
            () => view.Counts is { } counts ? Metric.ByWord<Core.Sagas.SagaStatus>("status", each => counts.SagasOf(each)) : [],
            "status"),
        Metric.Gauges("saga.step.failures", "{attempt}", "At the leader: consecutive failed attempts at a step.",
            () => Failing().Select(step => new Sample(step.Failures, new("definition", step.Definition), new("step", step.Step))),
            "definition", "step"),
    ];

    public IEnumerable<Concern> Concerns() => (
        from step in Failing()
        where step.Failures >= MinFailuresShown
        orderby step.Failures descending
        let text = $"step {step.Step} of saga {step.Definition} has failed {step.Failures} times in a row"
        select new Concern(text, $"sagas?definition={Uri.EscapeDataString(step.Definition)}")
        {
            Kind = "saga",
            Detailed = $"{text}: {step.Error}",
            Resource = $"+sagas/{step.Definition}",
        }).Take(MaxSteps);

    public IEnumerable<Concern> ClusterConcerns() =>
        Stuck() is { } stuck ? [new($"{stuck}: {StuckAdvice}", "sagas?status=stuck", IsSevere: true) { Kind = "saga" }] : [];

    /// <summary>Says how many sagas are stuck; null if none is.</summary>
    private string? Stuck() =>
        view.Counts?.SagasOf(Core.Sagas.SagaStatus.Stuck) is > 0 and var stuck
            ? $"{PlainText.Count(stuck, "saga is", "sagas are")} stuck"
            : null;

    /// <summary>Empty if this node is not the leader, because it would not learn of a step's next success.</summary>
    private IEnumerable<FailingStep> Failing() => view.Member.LeaderRules is null
        ? []
        : sagas.Registry.Failing.At(time.GetUtcNow().ToUnixTimeMilliseconds()).Where(step => !IsBehindOpenBreaker(step));

    /// <summary>That breaker has the warning and the alert for the same cause.</summary>
    private bool IsBehindOpenBreaker(FailingStep step) =>
        step.Breaker is { } name && breakers.Status().Any(each => each.Dependency == name && each.State != BreakerState.Closed);
}
