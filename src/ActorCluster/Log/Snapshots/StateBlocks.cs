using System.Buffers.Binary;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Snapshots;

/// <summary>Cuts the bytes of a serialized state into the blocks that its cursor wrote.</summary>
internal static class StateBlocks
{
    /// <summary>Fills a buffer with the next bytes, and returns false if too few are left.</summary>
    public delegate bool Filler(Span<byte> buffer);

    /// <summary>Reads from the position of a file whose checksum was verified.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Read(Stream file) =>
        Read(buffer => file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) == buffer.Length);

    /// <summary>Stops after the state's last block, or where the bytes end.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Read(Filler fill)
    {
        for (var header = new byte[PreambleSize + BlockHeaderSize]; fill(header); header = new byte[BlockHeaderSize])
        {
            var block = new byte[header.Length + BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(^sizeof(int)))];
            header.CopyTo(block, 0);
            if (!fill(block.AsSpan(header.Length)))
            {
                yield break;
            }

            yield return block;
            if (KindOf(block) == Block.End)
            {
                yield break;
            }
        }
    }
}
