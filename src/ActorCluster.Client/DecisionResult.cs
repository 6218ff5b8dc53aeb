using System.Diagnostics.CodeAnalysis;

namespace ActorCluster.Client;

/// <summary>The outcome of a decision that may refuse.</summary>
/// <typeparam name="T">The aggregate.</typeparam>
/// <param name="State">The state with the new events, or without them after a refusal. Null for a stream without events.</param>
/// <param name="Refusal">The declared exception that the decision has thrown; null if it has thrown none.</param>
public sealed record DecisionResult<T>(T? State, Exception? Refusal)
    where T : class
{
    /// <summary>Whether the decision has refused, and added nothing to its commit.</summary>
    [MemberNotNullWhen(true, nameof(Refusal))]
    public bool IsRefused => Refusal is not null;
}
