using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication;

namespace ActorCluster.Replication;

/// <summary>All that one member's role has to say to another's at a time: one message between the nodes, however much it is.</summary>
/// <param name="From">Its sender.</param>
/// <param name="To">The member that it is meant for: an address may have come to belong to another one.</param>
/// <param name="Identity">As whom the sender speaks.</param>
/// <param name="Messages">Messages of the rules, in order.</param>
/// <param name="Commands">Clients' commands for the leader; null for none.</param>
/// <param name="Refused">Commands that the sender was handed and did not append; null for none.</param>
internal sealed record PeerEnvelope(
    NodeId From,
    NodeId To,
    MemberIdentity Identity,
    IReadOnlyList<RaftMessage> Messages,
    ForwardedCommands? Commands = null,
    RefusedCommands? Refused = null) : IRaftWire
{
    /// <summary>The sender's time of day, for <see cref="ClusterClock"/>; earlier releases tell none.</summary>
    public long? UnixMs { get; init; }

    /// <summary>How long the sender's ticks are; earlier releases do not tell.</summary>
    public TimeSpan? Tick { get; init; }
}

/// <summary>Commands of a node's clients for the leader of a term: in no other term may they be appended.</summary>
internal sealed record ForwardedCommands(Term Term, IReadOnlyList<ForwardedCommand> Commands);

/// <param name="Number">Its name at the node that it comes from.</param>
/// <param name="Bytes">What is to stand in the log.</param>
internal readonly record struct ForwardedCommand(long Number, ReadOnlyMemory<byte> Bytes);

/// <summary>Commands that were not appended, and never will be by this handing over.</summary>
/// <param name="Term">The term that they were handed over in.</param>
/// <param name="Numbers">Their names at the node that they came from.</param>
/// <param name="IsOverLimit">The leader has as much uncommitted as it may; otherwise it does not lead in that term.</param>
internal sealed record RefusedCommands(Term Term, IReadOnlyList<long> Numbers, bool IsOverLimit);
