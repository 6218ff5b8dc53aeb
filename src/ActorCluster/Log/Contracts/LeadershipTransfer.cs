using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster;

/// <summary>The outcome of a leadership transfer.</summary>
internal enum TransferOutcome
{
    /// <summary>The target is now the leader. If the request named no target, a different member is now the leader.</summary>
    Done,

    /// <summary>The member that received the request is not the leader. Only the leader can transfer leadership.</summary>
    NotLeader,

    /// <summary>The target is not a voter, or there is no other voter.</summary>
    NoSuchVoter,

    /// <summary>No member took over in time, or a member other than the target did. The current leader, if any, continues.</summary>
    NotTaken,
}

/// <summary>The answer to a request to transfer leadership.</summary>
/// <param name="Outcome">The outcome of the transfer.</param>
/// <param name="Leader">The current leader, as far as the member that received the request knows; null if it knows none.</param>
/// <param name="Term">That member's term.</param>
internal sealed record TransferAnswer(TransferOutcome Outcome, NodeId? Leader, Term Term);
