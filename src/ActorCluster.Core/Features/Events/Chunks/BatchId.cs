using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Chunks;

/// <summary>
/// Names the stored bytes of a chunk on every member, within one history of a space. No offset is used twice, and stored events change in
/// only two ways: compaction leaves fewer, and erasure shortens them (but see <see cref="EventTables.Unshortened"/>).
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="First">The first offset.</param>
/// <param name="Last">The last offset.</param>
/// <param name="Events">How many of those offsets have an event.</param>
/// <param name="Length">The number of stored bytes.</param>
/// <param name="IsAsPublished">Whether the bytes are the publisher's. Otherwise each member chooses its own first and last offset.</param>
internal readonly record struct BatchId(string Topic, long First, long Last, long Events, int Length, bool IsAsPublished)
{
    public static BatchId Of(string topic, EventChunk chunk) =>
        new(topic, chunk.First, chunk.Last, chunk.Original.Kept.Count, chunk.StoredLength, chunk.Batch is not null);

    public static BatchId Read(ref CompactReader reader) =>
        new(reader.Text(), reader.Number(), reader.Number(), reader.Number(), (int)reader.Number(), reader.Flag());

    public void Write(RecordWriter writer)
    {
        writer.Text(Topic);
        writer.Numbers(First, Last, Events, Length);
        writer.Flag(IsAsPublished);
    }

    public override string ToString() => $"offsets {First} to {Last} of topic '{Topic}'";
}

/// <summary>A batch that a serialized state only names.</summary>
/// <param name="Id">Its name.</param>
/// <param name="Read">Reads its bytes, and blocks meanwhile.</param>
internal sealed record DetachedBatch(BatchId Id, Func<ReadOnlyMemory<byte>> Read);
