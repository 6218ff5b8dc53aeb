using System.Buffers.Binary;
using ActorCluster.Core;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Snapshots.Rows;

/// <summary>
/// Consecutive ranges of rows. A page is small enough for both members to read between two pieces of a transfer.
/// <code>
/// window  := page…                                    one every <see cref="Stride"/> offsets, with zeros between them
/// page    := length(4 octets) crc32c(4 octets) outline content…      little-endian; the length 0 withdraws the offer
/// outline := (to length hash)…                        each range begins where the one before it ends
/// </code>
/// </summary>
internal static class RowPage
{
    public const long Stride = 1L << 32;
    public const int HeaderBytes = 8;

    private const int FullBytes = 32 << 20;

    public static List<RowRange> Cut(IStoreReader store, RowPosition from, RecordWriter buffer)
    {
        List<RowRange> ranges = [];
        var bytes = 0L;
        do
        {
            var range = RowRange.Cut(store, from, buffer);
            ranges.Add(range);
            bytes += range.Length;
            from = range.Next;
        }
        while (bytes < FullBytes && !from.IsEnd && !from.BeginsMessageIds);

        return ranges;
    }

    /// <summary>Returns the header and the outline.</summary>
    public static ReadOnlyMemory<byte> Encode(List<RowRange> ranges)
    {
        var writer = new RecordWriter();
        writer.Begin(HeaderBytes, HeaderBytes);
        foreach (var range in ranges)
        {
            writer.Bytes(range.To);
            writer.Number(range.Length);
            writer.Bytes(range.Hash);
        }

        var bytes = writer.Take();
        BinaryPrimitives.WriteInt32LittleEndian(bytes.Span, bytes.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.Span[sizeof(int)..], Crc32C.Of(bytes.Span[HeaderBytes..]));
        return bytes;
    }

    /// <summary>The size of the header and the outline, as far as their first bytes tell it.</summary>
    public static int LengthOf(ReadOnlySpan<byte> beginning) =>
        beginning.Length < HeaderBytes ? HeaderBytes : Math.Max(HeaderBytes, BinaryPrimitives.ReadInt32LittleEndian(beginning));

    /// <exception cref="IOException">The offer is withdrawn, or the bytes are damaged.</exception>
    public static List<RowRange> Decode(ReadOnlyMemory<byte> bytes, RowPosition from)
    {
        var outline = bytes[HeaderBytes..];
        if (outline.IsEmpty || Crc32C.Of(outline.Span) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[sizeof(int)..]))
        {
            throw new IOException("the sender cannot list its rows");
        }

        List<RowRange> ranges = [];
        for (var reader = new CompactReader(outline); !reader.IsAtEnd; from = ranges[^1].Next)
        {
            ranges.Add(new(from, reader.Bytes().ToArray(), (int)reader.Number(), reader.Bytes().ToArray()));
        }

        return ranges;
    }
}
