using System.Buffers.Binary;
using System.Security.Cryptography;

namespace ActorCluster.Backups.Incremental;

/// <summary>
/// Content-defined chunking with a gear hash. A chunk ends where the hash of the last 64 bytes has leading zeros, so an insertion changes
/// only the chunks around it. A chunk has about 190 KiB.
/// </summary>
internal sealed class Chunker(Action<ReadOnlySpan<byte>> take)
{
    private const int MinBytes = 64 << 10;
    private const int LeadingZeros = 17;

    private static readonly ulong[] Gear =
        [.. Enumerable.Range(0, 256).Select(octet => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData([(byte)octet])))];

    private readonly byte[] _chunk = new byte[1 << 20];
    private int _length;
    private ulong _hash;

    public void Append(ReadOnlySpan<byte> bytes)
    {
        foreach (var octet in bytes)
        {
            _chunk[_length++] = octet;
            _hash = (_hash << 1) + Gear[octet];
            if ((_hash >> (64 - LeadingZeros) == 0 && _length >= MinBytes) || _length == _chunk.Length)
            {
                EndChunk();
            }
        }
    }

    public void EndChunk()
    {
        take(_chunk.AsSpan(0, _length));
        _length = 0;
    }
}
