using System.Buffers.Binary;

namespace ActorCluster.Replication.Persistence;

/// <summary>The header of each event in the journal: a version byte and a checksum (CRC-32C, four bytes, little-endian).</summary>
internal static class RowFrame
{
    public const int HeaderSize = 5;

    private const byte Version = 1;

    /// <summary>Fills in the header of a row whose body is written.</summary>
    public static byte[] Seal(byte[] row)
    {
        Seal(row.AsSpan());
        return row;
    }

    public static void Seal(Span<byte> row)
    {
        row[0] = Version;
        BinaryPrimitives.WriteUInt32LittleEndian(row[1..], Crc32C.Of(row[HeaderSize..]));
    }

    /// <returns>Null if this program can read the row.</returns>
    public static string? UnknownVersionOf(byte[] row) =>
        row.Length >= HeaderSize && row[0] == Version ? null : $"{(row.Length == 0 ? "none" : row[0])}; this program knows {Version}";

    public static bool IsIntact(byte[] row) => BinaryPrimitives.ReadUInt32LittleEndian(row.AsSpan(1)) == Crc32C.Of(row.AsSpan(HeaderSize));
}
