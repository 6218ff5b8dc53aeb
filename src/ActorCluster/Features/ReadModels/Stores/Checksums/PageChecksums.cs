using System.Buffers.Binary;
using System.IO.Hashing;
using System.Numerics;
using System.Runtime.InteropServices;

namespace ActorCluster.ReadModels.Stores.Checksums;

/// <summary>The checksums of SQLite's pages. A page keeps its checksum in the reserved bytes at its end, which SQLite ignores.</summary>
internal static class PageChecksums
{
    public const int Size = 4 * sizeof(uint);
    public const uint FirstPage = 1;

    private const int HeaderSize = 100;
    private const int PageSizeAt = 16;
    private const int ReservedSizeAt = 20;

    public static bool IsPageSize(int bytes) => bytes >= 512 && BitOperations.IsPow2(bytes);

    /// <summary>Whether the pages of the database with this header have room for checksums.</summary>
    public static bool AreReserved(ReadOnlySpan<byte> header) => header.Length >= HeaderSize && header[ReservedSizeAt] == Size;

    /// <summary>No connection may have the file open: closing it would release that connection's locks.</summary>
    public static bool AreReservedIn(string database)
    {
        using var file = File.OpenRead(database);
        return AreReserved(HeaderOf(file));
    }

    public static void Write(Span<byte> page, uint number) => Compute(page, number, page[^Size..]);

    public static bool IsIntact(ReadOnlySpan<byte> page, uint number)
    {
        Span<byte> expected = stackalloc byte[Size];
        Compute(page, number, expected);
        return page.EndsWith(expected);
    }

    public static bool IsMissing(ReadOnlySpan<byte> page) => !page[^Size..].ContainsAnyExcept((byte)0);

    /// <summary>Writes the checksums of a new copy that no connection has open, and flushes it.</summary>
    public static void WriteAll(string database)
    {
        using var file = File.Open(database, FileMode.Open, FileAccess.ReadWrite);
        var (header, handle) = (HeaderOf(file), file.SafeFileHandle);
        if (AreReserved(header))
        {
            var size = BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(PageSizeAt));
            var page = new byte[size == 1 ? 1 << 16 : size];
            for (var offset = 0L; RandomAccess.Read(handle, page, offset) == page.Length; offset += page.Length)
            {
                Write(page, (uint)(offset / page.Length) + FirstPage);
                RandomAccess.Write(handle, page, offset);
            }
        }

        file.FlushToDisk();
    }

    /// <summary>The hash covers the number, so a page that was written to the wrong place is found too.</summary>
    private static void Compute(ReadOnlySpan<byte> page, uint number, Span<byte> checksum)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(checksum, XxHash3.HashToUInt64(page[..^Size]) + number);

        // SQLite has summed a page for its write-ahead log before we see it: for each pair of words, a += x + b, then b += y + a.
        // The second pair cancels the first, so each checksum has the sum of zeros, and can replace any other.
        var words = MemoryMarshal.Cast<byte, uint>(checksum);
        words[3] = 0 - words[0] - words[1];
        words[2] = words[3] - words[0];
    }

    private static byte[] HeaderOf(FileStream file)
    {
        var header = new byte[HeaderSize];
        return header[..file.ReadAtLeast(header, HeaderSize, throwOnEndOfStream: false)];
    }
}
