using ActorCluster.Core.Events.Chunks;

namespace ActorCluster.Core.Events.Transfer;

/// <summary>A chunk that a member has, as it was after a log entry.</summary>
internal sealed record HeldBatch(string Topic, EventChunk Chunk, long Index);

/// <summary>Some offsets of a held chunk.</summary>
internal readonly record struct HeldSlice(HeldBatch Batch, OffsetRange Range);

/// <summary>Finds a member's chunks by topic and offset. They may overlap; the one that begins later is preferred.</summary>
internal sealed class HeldBatches(IEnumerable<HeldBatch> batches)
{
    private readonly Dictionary<string, HeldBatch[]> _topics = batches
        .OrderBy(batch => (batch.Chunk.First, batch.Index))
        .GroupBy(batch => batch.Topic)
        .ToDictionary(topic => topic.Key, topic => topic.ToArray());

    public HeldBatch? Find(string topic, long offset)
    {
        var held = _topics.GetValueOrDefault(topic, []);
        var after = held.FirstIndexWith(offset + 1, static batch => batch.Chunk.First);
        return after > 0 && offset <= held[after - 1].Chunk.Last ? held[after - 1] : null;
    }
}
