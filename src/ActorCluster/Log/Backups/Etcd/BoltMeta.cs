using ActorCluster.Core;
using static System.Buffers.Binary.BinaryPrimitives;

namespace ActorCluster.Backups.Etcd;

/// <summary>
/// One of the first two pages of a bbolt file, which commits overwrite in turn. Sizes are in bytes; numbers are little-endian.
/// <code>
/// page-header(16) magic(4) version(4) page-size(4) flags(4) root(8) sequence(8) freelist(8) pages(8) transaction(8) fnv-1a(8)
/// </code>
/// </summary>
internal readonly record struct BoltMeta(int PageBytes, long Root, long Pages, long Transaction)
{
    public const int Bytes = 80;

    private const uint Magic = 0xED0CDAED;
    private const uint Version = 2;

    public static bool HasMagic(ReadOnlySpan<byte> page) => page.Length >= 20 && ReadUInt32LittleEndian(page[16..]) == Magic;

    /// <exception cref="FormatException">The page is damaged.</exception>
    public static BoltMeta Read(ReadOnlySpan<byte> page)
    {
        if (!HasMagic(page) || StableId.Of(page[16..72]) != ReadUInt64LittleEndian(page[72..]))
        {
            throw new FormatException("a meta page is damaged");
        }

        var pageBytes = ReadInt32LittleEndian(page[24..]);
        return ReadUInt32LittleEndian(page[20..]) == Version && pageBytes >= 512 && int.IsPow2(pageBytes)
            ? new(pageBytes, ReadInt64LittleEndian(page[32..]), ReadInt64LittleEndian(page[56..]), ReadInt64LittleEndian(page[64..]))
            : throw new FormatException("its bbolt version or page size is unknown");
    }
}
