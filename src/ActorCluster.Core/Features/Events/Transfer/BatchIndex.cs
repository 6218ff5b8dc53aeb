using ActorCluster.Core.Events.Chunks;

namespace ActorCluster.Core.Events.Transfer;

/// <summary>A chunk of a snapshot.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Chunk">It is in a file, or has no events.</param>
/// <param name="HasRemovedEvents">Whether it begins before the topic's first offset.</param>
internal sealed record ListedBatch(string Topic, EventChunk Chunk, bool HasRemovedEvents)
{
    public BatchId Id => BatchId.Of(Topic, Chunk);
}

/// <summary>The chunks that a snapshot refers to.</summary>
/// <param name="Index">The snapshot's last entry.</param>
/// <param name="LastErasure">No later entry of the snapshot has erased events.</param>
/// <param name="Batches">By topic and offset.</param>
internal sealed record BatchIndex(long Index, long LastErasure, IReadOnlyList<ListedBatch> Batches)
{
    public IEnumerable<HeldBatch> Held => Batches.Select(batch => new HeldBatch(batch.Topic, batch.Chunk, Index));
}
