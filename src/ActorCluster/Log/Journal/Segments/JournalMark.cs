using System.Buffers.Binary;

namespace ActorCluster.Journal.Segments;

/// <summary>
/// Says which events the segments must have. It is written after each flush and before the acknowledgement, so a bad record up to the
/// mark is damage, and a bad last record beyond it is a torn write ("Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018).
/// <code>
/// mark := flushed(8) deleted(8) end(16) promises-length(4) promises-crc32c(4) crc32c-of-those(4) promises      little-endian
/// </code>
/// </summary>
/// <param name="Flushed">The last sequence number that is on disk. After a power failure it may be too low, but never too high.</param>
/// <param name="Deleted">The events through this sequence number are deleted or hidden.</param>
/// <param name="Summary">That of the write which ends at <paramref name="Flushed"/>.</param>
internal readonly record struct JournalMark(long Flushed, long Deleted, JournalSummary Summary)
{
    public const string Name = "promises";

    private const int CheckedBytes = 40;
    private const int HeadBytes = CheckedBytes + sizeof(uint);

    /// <returns>Null if it is missing, damaged or unreadable. If only its promises are damaged, they are empty.</returns>
    public static JournalMark? Read(IJournalFolder folder)
    {
        using var file = folder.Read(Name) ?? Stream.Null;
        Span<byte> head = stackalloc byte[HeadBytes];
        if (BadSectors.Read(file, 0, head) != (HeadBytes, true)
            || Crc32C.Of(head[..CheckedBytes]) != BinaryPrimitives.ReadUInt32LittleEndian(head[CheckedBytes..]))
        {
            return null;
        }

        var promises = new byte[BinaryPrimitives.ReadInt32LittleEndian(head[32..])];
        var areIntact = BadSectors.Read(file, HeadBytes, promises).Count == promises.Length
            && Crc32C.Of(promises) == BinaryPrimitives.ReadUInt32LittleEndian(head[36..]);
        var summary = new JournalSummary(areIntact ? promises : [], BinaryPrimitives.ReadUInt128LittleEndian(head[16..]));
        return new(BinaryPrimitives.ReadInt64LittleEndian(head), BinaryPrimitives.ReadInt64LittleEndian(head[8..]), summary);
    }

    public void Write(IJournalFile file, bool withPromises)
    {
        Span<byte> head = stackalloc byte[HeadBytes];
        BinaryPrimitives.WriteInt64LittleEndian(head, Flushed);
        BinaryPrimitives.WriteInt64LittleEndian(head[8..], Deleted);
        BinaryPrimitives.WriteUInt128LittleEndian(head[16..], Summary.End);
        BinaryPrimitives.WriteInt32LittleEndian(head[32..], Summary.Promises.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(head[36..], Crc32C.Of(Summary.Promises));
        BinaryPrimitives.WriteUInt32LittleEndian(head[CheckedBytes..], Crc32C.Of(head[..CheckedBytes]));
        file.Write(withPromises ? (byte[])[.. head, .. Summary.Promises] : head, 0);
    }
}
