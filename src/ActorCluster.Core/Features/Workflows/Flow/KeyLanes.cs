using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>
/// Shares a queue among keys. The items of one key wait in a lane, and only the lane's first item stands in the queue. When that item
/// leaves, the next one joins at the back. So the keys take turns, and no step reads more than a few rows.
/// <code>
/// queue: a1 b1   lane a: a1 a2 a3   lane b: b1      a1 is leased   →   queue: b1 a2
/// </code>
/// </summary>
internal sealed class KeyLanes(IStore store, Totals totals, WorkQueues queues)
{
    public void Add(WorkItem queued)
    {
        var lane = Load(KeyOf(queued));
        store.Put(WorkflowTables.LaneItems, lane.KeyOf(queued.Number), queued.Key.Encode());
        if (++lane.Count == 1)
        {
            lane.First = queued.Number;
            Join(lane, queued);
        }

        Save(lane);
    }

    public void Remove(WorkItem queued)
    {
        var lane = Load(KeyOf(queued));
        store.Delete(WorkflowTables.LaneItems, lane.KeyOf(queued.Number));
        lane.Count--;
        if (lane.First == queued.Number)
        {
            Leave(lane, queued);
            lane.HasYielded = false;
            if (lane.Count > 0)
            {
                var next = FirstFrom(lane, queued.Number + 1);
                lane.First = next.Number;
                Join(lane, next);
            }
        }

        Save(lane);
    }

    /// <summary>Sends the first item of a backlog to the back once, so that a key that has arrived meanwhile gets the next slot.</summary>
    public bool TryYield(WorkItem first)
    {
        var lane = Load(KeyOf(first));
        if (lane.Count == 1 || lane.HasYielded)
        {
            return false;
        }

        Leave(lane, first);
        Join(lane, first);
        lane.HasYielded = true;
        Save(lane);
        return true;
    }

    /// <summary>Takes a lane out of its queue, and returns the value for <see cref="Wake"/>.</summary>
    public byte[] Hold(WorkItem first)
    {
        var lane = Load(KeyOf(first));
        Leave(lane, first);
        Save(lane);
        return lane.Key;
    }

    /// <summary>Does nothing if the lane has become empty or has returned to its queue since.</summary>
    public void Wake(byte[] key)
    {
        if (Load(key) is { Count: > 0, Position: 0 } lane)
        {
            Join(lane, FirstFrom(lane, lane.First));
            Save(lane);
        }
    }

    private static byte[] KeyOf(WorkItem item) => QueueName.Of(item).Encode().Text(item.Flow.Key).Span.ToArray();

    private void Join(Lane lane, WorkItem first)
    {
        lane.Position = totals.NextNumber();
        queues.Add(first, lane.Position);
    }

    private void Leave(Lane lane, WorkItem first)
    {
        if (lane.Position != 0)
        {
            queues.Remove(first, lane.Position);
            lane.Position = 0;
        }
    }

    /// <summary>Begins at a number, because a store on disk must step over each deleted row.</summary>
    private WorkItem FirstFrom(Lane lane, long number)
    {
        var row = store.Rows(WorkflowTables.LaneItems, lane.KeyOf(number).Span.ToArray(), StoreKey.PrefixEnd(lane.Key)).First();
        return WorkItem.Find(store, row.Value)!;
    }

    private Lane Load(byte[] key)
    {
        if (store.Get(WorkflowTables.Lanes, key) is not { } row)
        {
            return new(key);
        }

        var reader = new CompactReader(row);
        return new(key) { Count = reader.Number(), First = reader.Number(), Position = reader.Number(), HasYielded = reader.Flag() };
    }

    private void Save(Lane lane)
    {
        if (lane.Count == 0)
        {
            store.Delete(WorkflowTables.Lanes, lane.Key);
            return;
        }

        var writer = new RecordWriter();
        writer.Numbers(lane.Count, lane.First, lane.Position);
        writer.Flag(lane.HasYielded);
        store.Put(WorkflowTables.Lanes, lane.Key, writer.Written.Span);
    }

    private sealed class Lane(byte[] key)
    {
        public byte[] Key => key;

        public long Count { get; set; }

        /// <summary>The number of its first item.</summary>
        public long First { get; set; }

        /// <summary>That item's position in the queue; 0 while the limit of its key holds the lane.</summary>
        public long Position { get; set; }

        public bool HasYielded { get; set; }

        public StoreKey KeyOf(long number) => new StoreKey().Raw(key).Number(number);
    }
}
