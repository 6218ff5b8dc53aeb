using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>The events of an execution, in chunks that never change. A turn adds one chunk, or more if it is large.</summary>
internal sealed class History(string id)
{
    private const int ChunkBytes = 128 << 10;

    public long Chunks { get; private set; }

    public long Events { get; private set; }

    public long Bytes { get; private set; }

    public void Append(IStore store, IReadOnlyList<WorkflowEvent> events)
    {
        var chunk = new RecordWriter();
        for (var i = 0; i < events.Count; i++)
        {
            chunk.Expect(chunk.Length == 0 ? 256 : 0);
            EventCoding.Write(chunk, events[i]);
            if (chunk.Length >= ChunkBytes || i == events.Count - 1)
            {
                Bytes += chunk.Length;
                store.Put(WorkflowTables.Histories, KeyOf(Chunks++), chunk.Take().Span);
            }
        }

        Events += events.Count;
    }

    /// <summary>Reads whole chunks until they have <paramref name="maxBytes"/>. Next is null at the end.</summary>
    public (List<WorkflowEvent> Events, long? Next) Page(IStoreReader store, long from = 0, long maxBytes = long.MaxValue)
    {
        List<WorkflowEvent> events = [];
        for (var bytes = 0L; from < Chunks && bytes < maxBytes; from++)
        {
            var row = store.Get(WorkflowTables.Histories, KeyOf(from))!;
            bytes += row.Length;
            for (var reader = new CompactReader(row); !reader.IsAtEnd;)
            {
                events.Add(EventCoding.Read(ref reader));
            }
        }

        return (events, from < Chunks ? from : null);
    }

    public void Clear(IStore store)
    {
        while (Chunks > 0)
        {
            store.Delete(WorkflowTables.Histories, KeyOf(--Chunks));
        }

        (Events, Bytes) = (0, 0);
    }

    public void Write(RecordWriter writer) => writer.Numbers(Chunks, Events, Bytes);

    public void Read(ref CompactReader reader) => (Chunks, Events, Bytes) = (reader.Number(), reader.Number(), reader.Number());

    private StoreKey KeyOf(long chunk) => WorkflowTables.KeyOf(id).Number(chunk);
}
