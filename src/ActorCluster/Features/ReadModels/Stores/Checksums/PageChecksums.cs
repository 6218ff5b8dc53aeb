using System.Buffers.Binary;
using System.IO.Hashing;
using System.Numerics;
using ActorCluster.Journal;

namespace ActorCluster.ReadModels;

/// <summary>The checksums of SQLite's pages. A page keeps its checksum in the reserved bytes at its end, which SQLite ignores.</summary>
internal static class PageChecksums
{
    public const int Size = sizeof(ulong);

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

    public static void Write(Span<byte> page, long offset) => BinaryPrimitives.WriteUInt64LittleEndian(page[^Size..], Of(page, offset));

    /// <summary>Pages in the write-ahead log have zeros for a checksum, and keep them if another program checkpoints that log.</summary>
    public static bool IsIntact(ReadOnlySpan<byte> page, long offset)
    {
        var stored = BinaryPrimitives.ReadUInt64LittleEndian(page[^Size..]);
        return stored == 0 ? page.ContainsAnyExcept((byte)0) : stored == Of(page, offset);
    }

    /// <summary>Whether a page of the write-ahead log matches SQLite's own checksum, which continues that of the previous frame.</summary>
    public static bool IsIntactFrame(ReadOnlySpan<byte> previousChecksum, ReadOnlySpan<byte> frameHeader, ReadOnlySpan<byte> page) =>
        Continue(Continue(Pair(previousChecksum), frameHeader[..8]), page) == Pair(frameHeader[^8..]);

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
                Write(page, offset);
                RandomAccess.Write(handle, page, offset);
            }
        }

        RandomAccess.FlushToDisk(handle);
    }

    /// <summary>It covers the offset, so a page that was written to the wrong place is found too.</summary>
    private static ulong Of(ReadOnlySpan<byte> page, long offset) => XxHash3.HashToUInt64(page[..^Size]) + (ulong)offset;

    private static byte[] HeaderOf(FileStream file)
    {
        var header = new byte[HeaderSize];
        return header[..file.ReadAtLeast(header, HeaderSize, throwOnEndOfStream: false)];
    }

    private static (uint, uint) Pair(ReadOnlySpan<byte> bytes) =>
        (BinaryPrimitives.ReadUInt32BigEndian(bytes), BinaryPrimitives.ReadUInt32BigEndian(bytes[4..]));

    private static (uint, uint) Continue((uint, uint) checksum, ReadOnlySpan<byte> bytes) =>
        WriteAheadLogCheck.Checksum(bytes, checksum, isBigEndian: !BitConverter.IsLittleEndian);
}
