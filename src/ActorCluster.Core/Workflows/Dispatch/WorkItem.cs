using ActorCluster.Core.Events;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

internal readonly record struct WorkKey(string Id, string ExecutionId, int TaskId)
{
    /// <summary>An instance or an entity has at most one turn at a time.</summary>
    public static WorkKey TurnOf(string id) => new(id, "", WorkflowEvent.NoTask);

    public static WorkKey Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new StoreKeyReader(bytes);
        return new(reader.Text(), reader.Text(), (int)reader.Number());
    }

    public StoreKey Encode() => WorkflowTables.KeyOf(Id).Text(ExecutionId).Number(TaskId);
}

/// <summary>The numbers are stored.</summary>
internal enum WorkState : byte
{
    /// <summary>Only within an operation: its end leases or queues the item.</summary>
    Ready,
    Queued,
    Leased,
    Delayed,
    Parked,
    AwaitingChild,
}

/// <summary>Something that an instance or an entity waits for.</summary>
/// <param name="Key">Identifies the item.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Name">The name that workers filter by, or a child's ID.</param>
/// <param name="Version">Empty for none.</param>
internal sealed record WorkItem(WorkKey Key, WorkKind Kind, string Name = "", string Version = "")
{
    public WorkState State { get; init; }

    /// <summary>The place in the queue, the number of the lease, or the due time.</summary>
    public long Number { get; init; }

    public long Worker { get; init; }

    /// <summary>When the item was leased or delayed. For a turn, the first is the current time of the workflow's code.</summary>
    public long SinceUnixMs { get; init; }

    /// <summary>The messages that a leased turn has taken: how many, and from which mailbox.</summary>
    public int Messages { get; init; }

    public byte Lane { get; init; }

    /// <summary>The size of the parts of the response that have arrived.</summary>
    public long PartBytes { get; init; }

    /// <summary>How often a worker has died or timed out with the item.</summary>
    public long Losses { get; init; }

    /// <summary>How often a worker has given the item back.</summary>
    public long Abandons { get; init; }

    /// <summary>Whether one more loss parks it. A worker holds one suspect at a time, so an item is not parked for its neighbour.</summary>
    public bool IsSuspect { get; init; }

    public string Reason { get; init; } = "";

    public static WorkItem? Find(IStoreReader store, ReadOnlySpan<byte> key) =>
        store.Get(WorkflowTables.Work, key) is { } row ? Decode(key, row) : null;

    public static WorkItem Decode(ReadOnlySpan<byte> key, byte[] row)
    {
        var reader = new CompactReader(row);
        return new(WorkKey.Decode(key), (WorkKind)reader.Octet(), reader.Text(), reader.Text())
        {
            State = (WorkState)reader.Number(),
            Number = reader.Number(),
            Worker = reader.Number(),
            SinceUnixMs = reader.Number(),
            Messages = (int)reader.Number(),
            Lane = (byte)reader.Number(),
            PartBytes = reader.Number(),
            Losses = reader.Number(),
            Abandons = reader.Number(),
            IsSuspect = reader.Flag(),
            Reason = reader.Text(),
        };
    }

    public void Save(IStore store)
    {
        var writer = new RecordWriter();
        writer.Expect(96);
        writer.Octet((byte)Kind);
        writer.Text(Name);
        writer.Text(Version);
        writer.Numbers((long)State, Number, Worker, SinceUnixMs, Messages, Lane, PartBytes, Losses, Abandons);
        writer.Flag(IsSuspect);
        writer.Text(Reason);
        store.Put(WorkflowTables.Work, Key.Encode(), writer.Written.Span);
    }
}
