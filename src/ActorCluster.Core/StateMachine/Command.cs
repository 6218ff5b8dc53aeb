namespace ActorCluster.Core.Machine;

/// <summary>The content of one log entry. Its operations are applied atomically and in order.</summary>
/// <param name="AtUnixMs">When the command arrived, in milliseconds since 1970 (UTC). The state's clock is the latest such time.</param>
/// <param name="Operations">The operations; at least one.</param>
/// <param name="Request">
/// The request that waits for the result, so that its node can answer the client. It does not affect the state.
/// </param>
internal sealed record Command(long AtUnixMs, IReadOnlyList<Operation> Operations, RequestName Request = default)
{
    /// <summary>
    /// Gives the operations of a commit's message, whose schema only the node knows. A turn has such messages, and any entry can apply one
    /// that an earlier turn has stored.
    /// </summary>
    public Func<ReadOnlyMemory<byte>, IReadOnlyList<Operation>>? ReadCommit { get; init; }
}

/// <summary>Identifies a request across all nodes. The default value means no request.</summary>
/// <param name="Origin">The node's number (<see cref="StableId"/> of its name).</param>
/// <param name="Number">That node's number for the request; never reused.</param>
internal readonly record struct RequestName(ulong Origin, long Number);
