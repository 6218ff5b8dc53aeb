using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Peers;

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
    /// <summary>The sender's time of day, for <see cref="ClusterClock"/>.</summary>
    public long? UnixMs { get; init; }

    /// <summary>The length of the sender's tick.</summary>
    public TimeSpan? Tick { get; init; }

    /// <summary>A part of a large envelope. See <see cref="BulkLane"/>.</summary>
    public EnvelopePiece? Piece { get; init; }

    /// <summary>The number of the last piece that the sender has received.</summary>
    public long? Receipt { get; init; }

    /// <summary>The size of the entries, commands and other data that it carries.</summary>
    public long Weight
    {
        get
        {
            var weight = Piece?.Length ?? 0L;
            for (var i = 0; i < Messages.Count; i++)
            {
                weight += Outbox.BytesOf(Messages[i]);
            }

            for (var i = 0; i < Commands?.Commands.Count; i++)
            {
                weight += Commands.Commands[i].Weight;
            }

            return weight;
        }
    }
}

/// <param name="Number">One more than that of the sender's last piece for this member.</param>
/// <param name="Offset">The piece's place in the encoded envelope.</param>
/// <param name="TotalBytes">The size of the encoded envelope.</param>
/// <param name="Parts">The piece's bytes. At the sender, most of them are slices of the log's payloads.</param>
internal sealed record EnvelopePiece(long Number, int Offset, int TotalBytes, IReadOnlyList<ReadOnlyMemory<byte>> Parts)
{
    public int Length { get; } = Parts.Sum(part => part.Length);

    public bool IsLast => Offset + Length == TotalBytes;

    public void CopyTo(Span<byte> target)
    {
        foreach (var part in Parts)
        {
            part.Span.CopyTo(target);
            target = target[part.Length..];
        }
    }
}

/// <summary>Commands of a node's clients for the leader of a term. They may be appended only in that term.</summary>
internal sealed record ForwardedCommands(Term Term, IReadOnlyList<ForwardedCommand> Commands)
{
    /// <summary>Whether later commands that are not bulk may overtake these.</summary>
    public bool IsBulk { get; init; }
}

/// <param name="Number">The command's request number at the node that it comes from.</param>
/// <param name="Bytes">The payload of the log entry.</param>
internal readonly record struct ForwardedCommand(long Number, ReadOnlyMemory<byte> Bytes)
{
    public long Weight => Entry.Overhead + Bytes.Length;
}

/// <summary>Forwarded commands that were not appended, and will not be unless they are forwarded again.</summary>
/// <param name="Term">The term that they were handed over in.</param>
/// <param name="Numbers">Their request numbers at the node that they came from.</param>
/// <param name="IsOverLimit">
/// True if the leader has reached its limit of uncommitted bytes; false if the node is not the leader of that term.
/// </param>
internal sealed record RefusedCommands(Term Term, IReadOnlyList<long> Numbers, bool IsOverLimit);
