using ActorCluster.Core.Sagas;
using ActorCluster.Telemetry;
using static ActorCluster.Telemetry.Metric;

namespace ActorCluster.Sagas;

/// <summary>The warnings and metrics of sagas, and their lines in the dashboard.</summary>
internal static class SagaMonitoring
{
    public const string StuckAdvice = "'actorcluster saga list --status stuck' lists them";

    private const int MaxSteps = 5;
    private const int MinFailuresShown = 3;

    public static IEnumerable<string> Warnings(Replica replica, bool withCauses)
    {
        var sagas = replica.SagaService;
        string[] stuck = Stuck(replica) is { } text ? [$"{text}: {StuckAdvice}"] : [];
        string[] waiting = replica.IsDefault && sagas.Connections is { IsAwaited: true }
            ? [$"calls of sagas wait because {OpenFiles.ForCalls} are under way: look for a slow service, or raise 'ulimit -n'"]
            : [];
        return [.. stuck, .. waiting, .. sagas.Stranded.Warnings(withCauses), .. sagas.Warnings?.Current(withCauses) ?? []];
    }

    public static IEnumerable<Metric> Metrics(Replica replica) =>
    [
        Gauges("sagas", "{saga}", "Sagas by status.",
            () => replica.View.Counts is { } counts ? ByWord<SagaStatus>("status", status => counts.SagasOf(status)) : [], "status"),
        Gauges("saga.step.failures", "{attempt}", "At the leader: attempts in a row at a step that have failed.",
            () => Failing(replica).Select(step => new Sample(step.Failures, new("definition", step.Definition), new("step", step.Step))),
            "definition", "step"),
    ];

    public static IEnumerable<Concern> Concerns(Replica replica) => (
        from step in Failing(replica)
        where step.Failures >= MinFailuresShown
        orderby step.Failures descending
        let cause = replica.ShowsCauses ? $": {step.Error}" : ""
        select new Concern(
            $"step {step.Step} of saga {step.Definition} has failed {step.Failures} times in a row{cause}",
            $"sagas?definition={Uri.EscapeDataString(step.Definition)}")).Take(MaxSteps);

    /// <summary>Says how many sagas are stuck; null if none is.</summary>
    public static string? Stuck(Replica replica) =>
        replica.View.Counts?.SagasOf(SagaStatus.Stuck) is > 0 and var stuck
            ? $"{PlainText.Count(stuck, "saga is", "sagas are")} stuck"
            : null;

    /// <summary>Empty if this node is not the leader, because it would not learn of a step's next success.</summary>
    private static IEnumerable<FailingStep> Failing(Replica replica) => replica.View.Member.LeaderRules is null
        ? []
        : replica.SagaService.Registry.Failing.At(replica.System.Scheduler.Now.ToUnixTimeMilliseconds());
}
