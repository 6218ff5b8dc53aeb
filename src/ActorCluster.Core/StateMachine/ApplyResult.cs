namespace ActorCluster.Core.Machine;

/// <summary>The outcome of a command.</summary>
/// <param name="Results">One result per operation; empty if the command was rejected.</param>
/// <param name="Rejection">Why the command was rejected; null if it was applied.</param>
/// <param name="Changes">The changes to notify readers of.</param>
internal sealed record ApplyResult(IReadOnlyList<OperationResult> Results, Rejection? Rejection, Changes Changes);

/// <summary>The topics and sagas that a command changed.</summary>
/// <param name="Topics">Topics with new events.</param>
/// <param name="Sagas">The IDs of sagas that were started or advanced.</param>
internal sealed record Changes(IReadOnlyList<Events.TopicInfo> Topics, IReadOnlyList<string> Sagas)
{
    /// <inheritdoc cref="Events.EventStore.AdvancedKeys"/>
    public IReadOnlyList<string?> StreamKeys { get; init; } = [];

    public static readonly Changes None = new([], []);
}
