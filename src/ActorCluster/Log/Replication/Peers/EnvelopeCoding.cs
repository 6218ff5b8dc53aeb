using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Peers;

/// <summary>The wire format of a <see cref="PeerEnvelope"/>. Payloads are read in place, without a copy.</summary>
internal static class EnvelopeCoding
{
    /// <summary>More than any command or batch that the settings allow.</summary>
    private const int MaxBytes = 128 << 20;

    [Flags]
    private enum Holds : byte
    {
        Commands = 1,
        Refused = 2,
        IsOverLimit = 4,
        Time = 8,
        Tick = 16,
        IsBulk = 32,
        Piece = 64,
        Receipt = 128,
    }

    public static void Write(ref CompactWriter writer, PeerEnvelope envelope)
    {
        writer.Text(envelope.From.Name);
        writer.Text(envelope.To.Name);
        MemberIdentityCoding.Write(ref writer, envelope.Identity);
        writer.Octet((byte)HoldsOf(envelope));
        writer.Number(envelope.Messages.Count);
        for (var i = 0; i < envelope.Messages.Count; i++)
        {
            MessageCoding.Write(ref writer, envelope.Messages[i]);
        }

        if (envelope.Commands is { } commands)
        {
            Write(ref writer, commands);
        }

        if (envelope.Refused is { } refused)
        {
            Write(ref writer, refused);
        }

        if (envelope.UnixMs is { } unixMs)
        {
            writer.Number(unixMs);
        }

        if (envelope.Tick is { } tick)
        {
            writer.Number(tick.Ticks);
        }

        if (envelope.Piece is { } piece)
        {
            Write(ref writer, piece);
        }

        if (envelope.Receipt is { } receipt)
        {
            writer.Number(receipt);
        }
    }

    public static PeerEnvelope Read(ref CompactReader reader)
    {
        var (from, to, identity) = (new NodeId(reader.Text()), new NodeId(reader.Text()), MemberIdentityCoding.Read(ref reader));
        var holds = (Holds)reader.Octet();
        var messages = new RaftMessage[reader.Count()];
        for (var i = 0; i < messages.Length; i++)
        {
            messages[i] = MessageCoding.Read(ref reader);
        }

        return new PeerEnvelope(
            from,
            to,
            identity,
            messages,
            holds.HasFlag(Holds.Commands) ? ReadCommands(ref reader, holds.HasFlag(Holds.IsBulk)) : null,
            holds.HasFlag(Holds.Refused) ? ReadRefused(ref reader, holds.HasFlag(Holds.IsOverLimit)) : null)
        {
            UnixMs = holds.HasFlag(Holds.Time) ? reader.Number() : null,
            Tick = holds.HasFlag(Holds.Tick) ? new TimeSpan(reader.Number()) : null,
            Piece = holds.HasFlag(Holds.Piece) ? ReadPiece(ref reader) : null,
            Receipt = holds.HasFlag(Holds.Receipt) ? reader.Number() : null,
        };
    }

    private static Holds HoldsOf(PeerEnvelope envelope) =>
        (envelope.Commands is null ? 0 : Holds.Commands)
        | (envelope.Refused is null ? 0 : Holds.Refused)
        | (envelope.Refused is { IsOverLimit: true } ? Holds.IsOverLimit : 0)
        | (envelope.UnixMs is null ? 0 : Holds.Time)
        | (envelope.Tick is null ? 0 : Holds.Tick)
        | (envelope.Commands is { IsBulk: true } ? Holds.IsBulk : 0)
        | (envelope.Piece is null ? 0 : Holds.Piece)
        | (envelope.Receipt is null ? 0 : Holds.Receipt);

    private static void Write(ref CompactWriter writer, EnvelopePiece piece)
    {
        writer.Number(piece.Number);
        writer.Number(piece.Offset);
        writer.Number(piece.TotalBytes);
        if (writer.Room(piece.Length) is { IsEmpty: false } room)
        {
            piece.CopyTo(room);
        }
    }

    private static EnvelopePiece ReadPiece(ref CompactReader reader)
    {
        var number = reader.Number();
        var offset = reader.Number();
        var total = reader.Number();
        var bytes = reader.Bytes();
        if (total is < 0 or > MaxBytes || offset < 0 || offset > total - bytes.Length)
        {
            throw new FormatException($"a piece of {bytes.Length} bytes at {offset} is no part of an envelope of {total} bytes");
        }

        return new(number, (int)offset, (int)total, [bytes]);
    }

    private static void Write(ref CompactWriter writer, ForwardedCommands forwarded)
    {
        writer.Number(forwarded.Term.Value);
        writer.Number(forwarded.Commands.Count);
        for (var i = 0; i < forwarded.Commands.Count; i++)
        {
            writer.Number(forwarded.Commands[i].Number);
            writer.Payload(forwarded.Commands[i].Bytes);
        }
    }

    private static ForwardedCommands ReadCommands(ref CompactReader reader, bool isBulk)
    {
        var term = new Term(reader.Number());
        var commands = new ForwardedCommand[reader.Count()];
        for (var i = 0; i < commands.Length; i++)
        {
            commands[i] = new ForwardedCommand(reader.Number(), reader.Bytes());
        }

        return new ForwardedCommands(term, commands) { IsBulk = isBulk };
    }

    private static void Write(ref CompactWriter writer, RefusedCommands refused)
    {
        writer.Number(refused.Term.Value);
        writer.Number(refused.Numbers.Count);
        for (var i = 0; i < refused.Numbers.Count; i++)
        {
            writer.Number(refused.Numbers[i]);
        }
    }

    private static RefusedCommands ReadRefused(ref CompactReader reader, bool isOverLimit)
    {
        var term = new Term(reader.Number());
        var numbers = new long[reader.Count()];
        for (var i = 0; i < numbers.Length; i++)
        {
            numbers[i] = reader.Number();
        }

        return new RefusedCommands(term, numbers, isOverLimit);
    }
}
