namespace ActorCluster.Core.Workflows.Rules;

/// <summary>What the activities that one turn schedules share.</summary>
/// <param name="Commits">The commits of the current entry.</param>
/// <param name="Decided">See <see cref="RetryDecisions.Match"/>.</param>
internal sealed record TurnState(TurnCommits Commits, Dictionary<int, WorkflowEvent> Decided)
{
    /// <summary>For each scope, until when its compensations wait. A turn may schedule thousands, and finding that takes a scan.</summary>
    public Dictionary<string, long?> Holds { get; } = [];
}
