using System.Buffers.Binary;

namespace ActorCluster.Journal.Segments;

/// <summary>
/// Begins a record, which holds the events of one write. A segment is a sequence of records.
/// <code>
/// record := "ACJ1" body-length(4) body-crc32c(4) count(4) first-sequence-number(8) end(16) crc32c(4) body      little-endian
/// body   := (serializer manifest bytes)…
/// </code>
/// The header's checksum also covers the segment's ID and the record's position. So the search for the next record after a damaged one
/// cannot mistake a user's data for a record.
/// </summary>
internal readonly record struct RecordHeader(int BodyBytes, uint BodyChecksum, int Count, long First, UInt128 End)
{
    public const int Bytes = CheckedBytes + sizeof(uint);

    private const int CheckedBytes = 40;

    public static ReadOnlySpan<byte> Magic => "ACJ1"u8;

    public long Last => First + Count - 1;

    /// <returns>Null if these bytes are no header at this place.</returns>
    public static RecordHeader? Read(ReadOnlySpan<byte> bytes, long segment, long position) =>
        bytes.Length >= Bytes && bytes.StartsWith(Magic)
        && ChecksumOf(bytes, segment, position) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[CheckedBytes..])
            ? new(
                BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]),
                BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]),
                BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]),
                BinaryPrimitives.ReadUInt128LittleEndian(bytes[24..]))
            : null;

    public void Write(Span<byte> bytes, long segment, long position)
    {
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[4..], BodyBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[8..], BodyChecksum);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[12..], Count);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[16..], First);
        BinaryPrimitives.WriteUInt128LittleEndian(bytes[24..], End);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[CheckedBytes..], ChecksumOf(bytes, segment, position));
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> bytes, long segment, long position)
    {
        // A CRC that continues from a seed equals the plain CRC of the bytes with that seed XORed into their first four.
        Span<byte> seeded = stackalloc byte[CheckedBytes];
        bytes[..CheckedBytes].CopyTo(seeded);
        var seed = (uint)segment ^ (uint)position;
        BinaryPrimitives.WriteUInt32LittleEndian(seeded, BinaryPrimitives.ReadUInt32LittleEndian(seeded) ^ seed);
        return Crc32C.Of(seeded);
    }
}
