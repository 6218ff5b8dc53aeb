using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Transfer;
using ActorCluster.Core.Machine;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.StateMachine;

/// <summary>Lists the chunks of a snapshot. It needs neither the store nor the event files' content.</summary>
internal static class BatchIndexReader
{
    /// <returns>Null if persistent actors may refer to the files too, as they did before members agreed on formats.</returns>
    public static BatchIndex? Read(IEnumerable<ReadOnlyMemory<byte>> blocks, IReadOnlyList<IEventFile> files)
    {
        var scanner = new ChunkScanner(new(files));
        List<ListedBatch> batches = [];
        HashSet<Block> kinds = [];
        var index = 0L;
        long? lastErasure = null;
        foreach (var block in blocks)
        {
            kinds.Add(KindOf(block));
            switch (KindOf(block))
            {
                case Block.Head:
                    index = new StateBeginning(block).Applied.Index.Value;
                    break;
                case Block.Events:
                    var listed = BatchBlocks.ChunksIn(block, scanner).Where(chunk => chunk.Place is not null || chunk.Kept.Count == 0);
                    batches.AddRange(listed.Select(chunk => new ListedBatch(scanner.Topic, chunk, chunk.First < scanner.FirstOffset)));
                    break;
                case Block.End:
                    lastErasure = LastErasureIn(block);
                    break;
            }
        }

        return kinds.Contains(Block.Actors) && !kinds.Contains(Block.Format) ? null : new(index, lastErasure ?? index, batches);
    }

    /// <summary>Null if an earlier release wrote the snapshot.</summary>
    private static long? LastErasureIn(ReadOnlyMemory<byte> end) =>
        AdditionIn(end, Addition.LastErasure) is { IsEmpty: false } content ? new CompactReader(content).Number() : null;
}
