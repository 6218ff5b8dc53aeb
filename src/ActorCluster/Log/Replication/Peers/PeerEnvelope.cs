using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Replication;

/// <summary>Everything that one member's role sends to another's at one time, as a single network message.</summary>
/// <param name="From">Its sender.</param>
/// <param name="To">The intended receiver: its address may belong to another member by now.</param>
/// <param name="Identity">The sender's identity.</param>
/// <param name="Messages">Raft messages, in order.</param>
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
    /// <summary>The sender's time of day, for <see cref="ClusterClock"/>; earlier releases do not send it.</summary>
    public long? UnixMs { get; init; }

    /// <summary>The length of the sender's tick; earlier releases do not send it.</summary>
    public TimeSpan? Tick { get; init; }
}

/// <summary>Commands of a node's clients for the leader of a term. They may be appended only in that term.</summary>
internal sealed record ForwardedCommands(Term Term, IReadOnlyList<ForwardedCommand> Commands);

/// <param name="Number">The command's request number at the node that it comes from.</param>
/// <param name="Bytes">The payload of the log entry.</param>
internal readonly record struct ForwardedCommand(long Number, ReadOnlyMemory<byte> Bytes);

/// <summary>Forwarded commands that were not appended, and will not be unless they are forwarded again.</summary>
/// <param name="Term">The term that they were handed over in.</param>
/// <param name="Numbers">Their request numbers at the node that they came from.</param>
/// <param name="IsOverLimit">
/// True if the leader has reached its limit of uncommitted bytes; false if the node is not the leader of that term.
/// </param>
internal sealed record RefusedCommands(Term Term, IReadOnlyList<long> Numbers, bool IsOverLimit);
