using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster;

/// <summary>The status of one node.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="Role">
/// "follower", "candidate", "leader", "learner" (a member without a vote), or "recovering" until the journal is read.
/// </param>
/// <param name="Term">The node's current term.</param>
/// <param name="Leader">The leader of that term; null if the node knows none.</param>
/// <param name="Last">The index of the last entry in the node's log.</param>
/// <param name="Commit">The node's commit index.</param>
/// <param name="Applied">The index of the last entry that the node's state machine has applied.</param>
/// <param name="Revision">The key-value store's revision at the applied index.</param>
/// <param name="Voters">The voters in the latest configuration of the node's log.</param>
/// <param name="Outgoing">The old voters during joint consensus; empty if no change of voters is in progress.</param>
/// <param name="Learners">The members without a vote.</param>
/// <param name="Base">The index of the last entry that was compacted out of the log; zero if the log is complete.</param>
/// <param name="Snapshot">The last index that the node's newest snapshot includes; zero if there is no snapshot.</param>
internal sealed record NodeStatus(
    NodeId Name, string Role, Term Term, NodeId? Leader, LogIndex Last, LogIndex Commit, LogIndex Applied, long Revision,
    IReadOnlyList<NodeId> Voters, IReadOnlyList<NodeId> Outgoing, IReadOnlyList<NodeId> Learners, LogIndex Base, LogIndex Snapshot)
{
    /// <summary>Problems that need an operator's attention now, with advice on what to do.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The same with the causes that the dashboard shows to root.</summary>
    public IReadOnlyList<string> DetailedWarnings { get; init; } = [];
}
