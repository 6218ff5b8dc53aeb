using System.Buffers.Binary;

namespace ActorCluster.Core.Raft;

/// <summary>
/// The binary encoding of a member identity. Random and hashed values are written at full width, big-endian. The start count is written as
/// a variable-length number.
/// </summary>
internal static class MemberIdentityCoding
{
    /// <summary>Writes an identity.</summary>
    public static void Write(ref CompactWriter writer, in MemberIdentity identity)
    {
        Write(ref writer, identity.ClusterId);
        Write(ref writer, identity.MemberId);
        Write(ref writer, identity.DataId);
        Write(ref writer, identity.Boot);
        Write(ref writer, identity.Before);
    }

    /// <summary>Reads what <see cref="Write(ref CompactWriter, in MemberIdentity)"/> wrote.</summary>
    public static MemberIdentity Read(ref CompactReader reader) =>
        new(ReadId(ref reader), ReadId(ref reader), ReadData(ref reader), ReadBoot(ref reader), ReadId(ref reader));

    /// <summary>Writes a 64-bit ID or nonce.</summary>
    public static void Write(ref CompactWriter writer, ulong id)
    {
        for (var shift = 56; shift >= 0; shift -= 8)
        {
            writer.Octet((byte)(id >> shift));
        }
    }

    /// <summary>Reads a 64-bit ID or nonce.</summary>
    public static ulong ReadId(ref CompactReader reader)
    {
        ulong id = 0;
        for (var at = 0; at < sizeof(ulong); at++)
        {
            id = (id << 8) | reader.Octet();
        }

        return id;
    }

    /// <summary>Writes a data ID.</summary>
    public static void Write(ref CompactWriter writer, Guid dataId)
    {
        Span<byte> bytes = stackalloc byte[16];
        dataId.TryWriteBytes(bytes, bigEndian: true, out _);
        Write(ref writer, BinaryPrimitives.ReadUInt64BigEndian(bytes));
        Write(ref writer, BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]));
    }

    /// <summary>Reads a data ID.</summary>
    public static Guid ReadData(ref CompactReader reader)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, ReadId(ref reader));
        BinaryPrimitives.WriteUInt64BigEndian(bytes[8..], ReadId(ref reader));
        return new Guid(bytes, bigEndian: true);
    }

    /// <summary>Writes the count and nonce of a start.</summary>
    public static void Write(ref CompactWriter writer, in Boot boot)
    {
        writer.Number(boot.Count);
        Write(ref writer, boot.Nonce);
    }

    /// <summary>Reads the count and nonce of a start.</summary>
    public static Boot ReadBoot(ref CompactReader reader) => new(reader.Number(), ReadId(ref reader));
}
