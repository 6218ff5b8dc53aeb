using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using K4os.Compression.LZ4.Streams;
using Snappier;

namespace ActorCluster.IO;

/// <summary>
/// Unpacks the records of a Kafka batch into a buffer of a fixed size, whatever size they claim. Batches are stored compressed, so a node
/// needs this even if it serves no Kafka clients.
/// </summary>
internal static class Decompression
{
    /// <summary>The highest number of a codec.</summary>
    public const int Zstd = 4;

    private const int XerialHeaderBytes = 16;

    /// <summary>Java's snappy streams begin so, and go on in blocks with lengths. Other clients send one bare block.</summary>
    private static ReadOnlySpan<byte> XerialMagic => [0x82, (byte)'S', (byte)'N', (byte)'A', (byte)'P', (byte)'P', (byte)'Y', 0];

    /// <summary>Unpacks records that <see cref="TryUnpack"/> has accepted before.</summary>
    public static ReadOnlyMemory<byte> Unpack(int codec, ReadOnlyMemory<byte> packed, int unpackedBytes) =>
        TryUnpack(codec, packed, unpackedBytes) ?? throw new FormatException($"a stored batch has more than its {unpackedBytes} bytes");

    /// <returns>Null if they are too large.</returns>
    /// <exception cref="FormatException">They are damaged.</exception>
    public static byte[]? TryUnpack(int codec, ReadOnlyMemory<byte> packed, int maxBytes)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(maxBytes + 1);
        try
        {
            var room = buffer.AsSpan(0, maxBytes + 1);
            var length = codec switch
            {
                1 => Read(new GZipStream(new MemoryStream(packed.ToArray()), CompressionMode.Decompress), room),
                2 => ReadSnappy(packed.Span, room),
                3 => Read(LZ4Stream.Decode(new MemoryStream(packed.ToArray())), room),
                Zstd => ReadZstd(packed, room),
                _ => throw new FormatException($"there is no compression of type {codec}"),
            };
            return length <= maxBytes ? room[..length].ToArray() : null;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The libraries document no list of what damaged input throws.
            throw new FormatException($"it cannot be decompressed: {cause.Message}", cause);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static int Read(Stream unpacked, Span<byte> room)
    {
        using (unpacked)
        {
            return unpacked.ReadAtLeast(room, room.Length, throwOnEndOfStream: false);
        }
    }

    private static int ReadSnappy(ReadOnlySpan<byte> packed, Span<byte> room)
    {
        if (!packed.StartsWith(XerialMagic))
        {
            return ReadBlock(packed, room);
        }

        var length = 0;
        for (packed = packed[XerialHeaderBytes..]; !packed.IsEmpty && length < room.Length;)
        {
            var block = packed.Slice(sizeof(int), BinaryPrimitives.ReadInt32BigEndian(packed));
            length += ReadBlock(block, room[length..]);
            packed = packed[(sizeof(int) + block.Length)..];
        }

        return length;

        static int ReadBlock(ReadOnlySpan<byte> block, Span<byte> room) =>
            (uint)Snappy.GetUncompressedLength(block) >= room.Length ? room.Length : Snappy.Decompress(block, room);
    }

    /// <summary>
    /// Every member must be able to read a stored batch, so one call decides what is valid. A stream would ignore bytes after the last
    /// frame, and refuse a frame with a large window.
    /// </summary>
    private static int ReadZstd(ReadOnlyMemory<byte> packed, Span<byte> room)
    {
        if (ZstandardDecoder.TryDecompress(packed.Span, room, out var length))
        {
            return length;
        }

        // That call does not say why it has failed. Records that fill the buffer are too large.
        if (Read(new ZstandardStream(new MemoryStream(packed.ToArray()), CompressionMode.Decompress), room) == room.Length)
        {
            return room.Length;
        }

        throw new InvalidDataException("it is not a sequence of whole Zstandard frames");
    }
}
