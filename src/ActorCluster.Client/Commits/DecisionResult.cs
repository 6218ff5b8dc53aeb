using System.Text.Json.Serialization;

namespace ActorCluster.Client;

/// <summary>The outcome of a decision that may refuse.</summary>
/// <typeparam name="T">The aggregate.</typeparam>
/// <param name="State">The state with the new events, or without them after a refusal. Null for a stream without events.</param>
/// <param name="IsRefused">Whether the decision has refused, and added nothing to its commit.</param>
public sealed record DecisionResult<T>(T? State, bool IsRefused)
    where T : class
{
    /// <summary>The exception of a decision that has refused; otherwise null. JSON, as in a workflow's history, leaves it out.</summary>
    [JsonIgnore]
    public Exception? Refusal { get; init; }
}
