using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorCluster.Core.Records;

namespace ActorCluster.Backups.Incremental;

/// <summary>
/// Content-defined chunking with a gear hash. A chunk ends where the hash of the last 64 bytes has leading zeros, so an insertion changes
/// only the chunks around it.
/// </summary>
internal sealed class Chunker(int leadingZeros, int minBytes, int maxBytes)
{
    private static readonly ulong[] Gear =
        [.. Enumerable.Range(0, 256).Select(octet => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData([(byte)octet])))];

    private readonly RecordWriter _chunk = new();
    private ulong _hash;

    /// <summary>Chunks of about 190 KiB.</summary>
    public static Chunker ForFolder() => new(17, 64 << 10, 1 << 20);

    /// <summary>Chunks of about 1.5 MiB, because each one costs a request.</summary>
    public static Chunker ForBucket() => new(20, 512 << 10, 4 << 20);

    /// <summary>Moves bytes into the chunk. Returns true when the chunk ends, and false when the bytes are used up.</summary>
    public bool Fill(ref ReadOnlyMemory<byte> rest)
    {
        var bytes = rest.Span;
        var taken = 0;
        var isEnd = false;
        while (taken < bytes.Length && !isEnd)
        {
            _hash = (_hash << 1) + Gear[bytes[taken++]];
            var length = _chunk.Length + taken;
            isEnd = (_hash >> (64 - leadingZeros) == 0 && length >= minBytes) || length == maxBytes;
        }

        _chunk.Raw(bytes[..taken]);
        rest = rest[taken..];
        return isEnd;
    }

    /// <summary>Begins the next chunk. The result is valid until the next <see cref="Fill"/>.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        var content = _chunk.Written;
        _chunk.Clear();
        return content;
    }
}
