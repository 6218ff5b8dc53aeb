using System.Buffers.Binary;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Records;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.StateMachine;

/// <summary>Lists and replaces the chunks of a serialized state, one block at a time. All other blocks and records pass through.</summary>
internal static class BatchBlocks
{
    /// <summary>The batches that a state names without holding them.</summary>
    public static IEnumerable<BatchId> Detached(IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        var scanner = new ChunkScanner(new([], ReadBatch: _ => default));
        return blocks.SelectMany(block => ChunksIn(block, scanner))
            .Where(chunk => chunk.Place is not null)
            .Select(chunk => BatchId.Of(scanner.Topic, chunk));
    }

    /// <summary>Puts the detached batches back into a state.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Attach(
        IEnumerable<ReadOnlyMemory<byte>> blocks, Func<BatchId, ReadOnlyMemory<byte>> read) =>
        Rewrite(blocks, new([], ReadBatch: read), (block, _, chunk) => ChunkRecords.WriteStored(block, chunk));

    public static IEnumerable<EventChunk> ChunksIn(ReadOnlyMemory<byte> block, ChunkScanner scanner) =>
        KindOf(block) == Block.Events ? scanner.Split(block[BlockHeaderSize..]).Select(each => each.Chunk).OfType<EventChunk>() : [];

    /// <summary>Replaces the records of each chunk. A block that grows is split, and the last block counts the additional ones.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Rewrite(IEnumerable<ReadOnlyMemory<byte>> blocks, ChunkSource source, ChunkWriter write)
    {
        var scanner = new ChunkScanner(source);
        var writer = new RecordWriter();
        var addedBlocks = 0L;
        foreach (var block in blocks)
        {
            if (KindOf(block) != Block.Events)
            {
                yield return KindOf(block) == Block.End ? Recounted(block, addedBlocks) : block;
                continue;
            }

            writer.Begin(BlockSize, BlockHeaderSize);
            foreach (var (records, chunk) in scanner.Split(block[BlockHeaderSize..]))
            {
                if (chunk is null)
                {
                    writer.Raw(records.Span);
                    continue;
                }

                if (writer.Length >= BlockHeaderSize + BlockSize)
                {
                    yield return Finish(writer, Block.Events);
                    addedBlocks++;
                    writer.Begin(BlockSize, BlockHeaderSize);
                }

                write(writer, scanner.Topic, chunk);
            }

            yield return Finish(writer, Block.Events);
        }
    }

    private static ReadOnlyMemory<byte> Recounted(ReadOnlyMemory<byte> end, long addedBlocks)
    {
        var reader = new CompactReader(end[BlockHeaderSize..]);
        var writer = new RecordWriter();
        writer.Begin(end.Length, BlockHeaderSize);
        writer.Number(reader.Number() + addedBlocks);
        writer.Raw(reader.Rest.Span);
        return Finish(writer, Block.End);
    }

    private static ReadOnlyMemory<byte> Finish(RecordWriter writer, Block kind)
    {
        var block = writer.Take();
        block.Span[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(block.Span[1..], block.Length - BlockHeaderSize);
        return block;
    }
}
