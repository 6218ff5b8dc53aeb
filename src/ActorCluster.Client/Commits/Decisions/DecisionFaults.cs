using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits.Decisions;

/// <summary>Lets a test's fault mode run a decision twice, which reveals its side effects.</summary>
internal static class DecisionFaults
{
    /// <param name="calls">The client.</param>
    /// <param name="name">Names the decision; null for one that is not repeated.</param>
    public static bool Repeats(ClusterCalls calls, string? name) =>
        calls.Faults is { } faults && name is not null && faults.RepeatsDecision(name);
}
