using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster;

/// <summary>How fresh a read must be.</summary>
internal enum Consistency
{
    /// <summary>The read sees every write that any node acknowledged before the read began (read index, §6.4 of Ongaro's thesis).</summary>
    Linearizable,

    /// <summary>The read sees the writes that this node has applied. The node answers without contacting another member.</summary>
    Local,

    /// <summary>
    /// The read is linearizable as long as every member's clock stays within the configured drift bound. The leader answers without
    /// contacting the followers while its lease holds (§6.4.1). If the leader has no lease, or the clocks cannot be trusted, the read falls
    /// back to <see cref="Linearizable"/>, and the answer reports that level.
    /// </summary>
    Lease,

    /// <summary>
    /// The read sees every acknowledged write that is older than a given age. The node answers from its own state if it can prove that the
    /// state is fresh enough; otherwise it asks the leader first.
    /// </summary>
    Bounded,
}

/// <summary>The result of a read, and the guarantee that comes with it.</summary>
/// <param name="Result">The result; null if the query was rejected.</param>
/// <param name="Rejection">Why the state machine rejected the query; null if it did not.</param>
/// <param name="Level">The level at which the read was answered; linearizable if a lease read found no lease.</param>
/// <param name="Term">The term of the leader that confirmed the read; otherwise this node's term.</param>
/// <param name="Applied">The index of the last applied entry when the read was answered.</param>
/// <param name="Revision">The key-value store's revision when the read was answered.</param>
/// <param name="Leader">The leader that confirmed the read; otherwise the leader that this node knows.</param>
/// <param name="Age">
/// A proven bound on staleness: the result includes every write that was acknowledged more than this long before the answer. Zero for
/// linearizable and lease reads, which include every write acknowledged before the read began. Null if this node cannot prove a bound.
/// </param>
internal sealed record ReadAnswer(
    QueryResult? Result,
    Rejection? Rejection,
    Consistency Level,
    Term Term,
    LogIndex Applied,
    long Revision,
    NodeId? Leader,
    TimeSpan? Age = null);
