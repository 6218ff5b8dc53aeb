using System.Buffers.Binary;
using ActorCluster.Core.Records;
using ActorCluster.Core.Spaces;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.StateMachine.Restoring;

/// <summary>Rewrites the default space's serialized state, so that a cluster that is founded with it begins paused.</summary>
internal static class PausedState
{
    /// <summary>Adds a block of rows after the state's own. Anything after the state passes unchanged.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Of(IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        var isAdded = false;
        foreach (var block in blocks)
        {
            if (!isAdded && KindOf(block) is Block.Index or Block.End)
            {
                isAdded = true;
                yield return PauseRows();
            }

            yield return KindOf(block) == Block.End ? CountOneMore(block) : block;
        }
    }

    private static ReadOnlyMemory<byte> PauseRows()
    {
        var rows = new RecordWriter();
        rows.Begin(64, BlockHeaderSize);
        foreach (var key in PauseTable.KeysOfPausedCluster)
        {
            rows.Octet(PauseTable.Rows.Number);
            rows.Text(key);
            rows.Bytes([]);
        }

        return Finish(rows, Block.Rows);
    }

    private static ReadOnlyMemory<byte> CountOneMore(ReadOnlyMemory<byte> end)
    {
        var reader = new CompactReader(end[BlockHeaderSize..]);
        var rewritten = new RecordWriter();
        rewritten.Begin(end.Length + 1, BlockHeaderSize);
        rewritten.Number(reader.Number() + 1);
        while (!reader.IsAtEnd)
        {
            rewritten.Octet(reader.Octet());
            rewritten.Bytes(reader.Bytes().Span);
        }

        return Finish(rewritten, Block.End);
    }

    private static ReadOnlyMemory<byte> Finish(RecordWriter block, Block kind)
    {
        var bytes = block.Take();
        bytes.Span[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.Span[1..], bytes.Length - BlockHeaderSize);
        return bytes;
    }
}
