using ActorCluster.Core;
using ActorCluster.Machine.Wire;

namespace ActorCluster;

/// <summary>
/// The replicated state as seen from this node. Features and the gRPC and HTTP APIs use the state through this interface. Safe for use by
/// many threads at once.
/// </summary>
internal interface IReplica
{
    /// <summary>The name of this node.</summary>
    NodeId Name { get; }

    /// <summary>A large command that is encoded here enters the log without another copy.</summary>
    internal PayloadSlabs? Slabs => null;

    /// <summary>
    /// Replicates and applies a command, whichever node is the leader. Completes when this node has applied the command, or with a
    /// <see cref="Failure"/> in the answer, after <c>actorcluster.requests.timeout</c>. Under overload, new data may first wait
    /// almost as long for its admission.
    /// </summary>
    /// <param name="command">
    /// A serialized <see cref="Command"/>. The bytes become the entry's payload as they are, so they must not change afterwards.
    /// Only the start of a saga is completed first, with the steps, version, pivot and limits of its definition.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait; the command may still be applied.</param>
    Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken);

    /// <summary>Answers a query from this node's state, with the consistency that <paramref name="level"/> requires.</summary>
    /// <exception cref="ReadUnavailableException">No leader confirmed the read within <c>actorcluster.requests.timeout</c>.</exception>
    Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken);

    /// <summary>Completes when this node has applied everything that a read at this level would see. Any cheap query does that.</summary>
    internal Task<ReadAnswer> CatchUpAsync(ReadDemand level, CancellationToken cancellationToken) =>
        ReadAsync(new Core.Sagas.SagaQuery(""), level, cancellationToken);

    /// <summary>Catches up with the leader. A replica that has lost its leader catches up only with its local state.</summary>
    internal Task<ReadAnswer> CatchUpAsync(CancellationToken cancellationToken) =>
        CatchUpAsync(Consistency.Linearizable, cancellationToken);

    /// <summary>
    /// Executes a command that the node has built for running work, such as a saga's step with its events and children, so that accepted
    /// work finishes in a full node. No client reaches this: a command's content never exempts it from a limit.
    /// </summary>
    /// <param name="command">The command. As a whole, it costs <c>OperationCost.ContinuesWork</c>.</param>
    /// <param name="obeysKeyQuota">Whether the quota of the keys, and etcd's alarms, still refuse its puts.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    internal Task<Answer> ContinueAsync(ReadOnlyMemory<byte> command, bool obeysKeyQuota, CancellationToken cancellation) =>
        ExecuteAsync(command, cancellation);
}

/// <summary>
/// Thrown if no leader confirmed a linearizable read in time, because there is no majority or an election is in progress. Retry the read,
/// or read locally.
/// </summary>
internal sealed class ReadUnavailableException(string message) : Exception(message)
{
    /// <summary>
    /// Whether the read failed because a file of this node cannot be read. In that case, waiting for a leader does not help.
    /// </summary>
    internal bool IsOfDisk { get; init; }
}
