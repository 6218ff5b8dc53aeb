using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>The messages that wait for a turn, in order. The owner's row holds the bounds, so no read needs a scan.</summary>
internal sealed class Mailbox(string id, byte lane)
{
    /// <summary>A turn takes messages up to this size and one more, so that its work item fits the 4 MB that gRPC clients accept.</summary>
    public const int TurnBytes = 1 << 20;

    private long _first;

    public byte Lane => lane;

    public long Count { get; private set; }

    public long Bytes { get; private set; }

    public void Add(IStore store, WorkflowEvent message)
    {
        var row = EventCoding.Encode(message);
        store.Insert(WorkflowTables.Mailboxes, KeyAt(Count++), row.Span);
        Bytes += row.Length;
    }

    public void ReplaceFirst(IStore store, WorkflowEvent message)
    {
        var row = EventCoding.Encode(message);
        Bytes += row.Length - RowAt(store, 0).Length;
        store.Put(WorkflowTables.Mailboxes, KeyAt(0), row.Span);
    }

    public IEnumerable<WorkflowEvent> Peek(IStoreReader store)
    {
        for (var i = 0L; i < Count; i++)
        {
            yield return EventCoding.Decode(RowAt(store, i));
        }
    }

    /// <summary>How many messages the next turn may take.</summary>
    public int CountForTurn(IStoreReader store, int most)
    {
        if (Bytes <= TurnBytes)
        {
            return (int)Math.Min(Count, most);
        }

        var count = 0;
        for (var bytes = 0; bytes < TurnBytes && count < most; count++)
        {
            bytes += RowAt(store, count).Length;
        }

        return count;
    }

    public List<WorkflowEvent> Take(IStore store, long count)
    {
        List<WorkflowEvent> taken = [];
        while (taken.Count < count)
        {
            var row = RowAt(store, 0);
            store.Delete(WorkflowTables.Mailboxes, KeyAt(0));
            (_first, Count, Bytes) = (_first + 1, Count - 1, Bytes - row.Length);
            taken.Add(EventCoding.Decode(row));
        }

        return taken;
    }

    public void Clear(IStore store)
    {
        for (; Count > 0; Count--, _first++)
        {
            store.Delete(WorkflowTables.Mailboxes, KeyAt(0));
        }

        Bytes = 0;
    }

    public void Write(RecordWriter writer) => writer.Numbers(_first, Count, Bytes);

    public void Read(ref CompactReader reader) => (_first, Count, Bytes) = (reader.Number(), reader.Number(), reader.Number());

    private byte[] RowAt(IStoreReader store, long place) => store.Get(WorkflowTables.Mailboxes, KeyAt(place))!;

    private StoreKey KeyAt(long place) => WorkflowTables.KeyOf(id).Raw([lane]).Number(_first + place);
}
