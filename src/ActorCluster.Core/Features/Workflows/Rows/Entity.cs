using ActorCluster.Core.Records;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>How many signals an entity has dropped because their operations threw, and the latest of them.</summary>
internal sealed record FailedSignals(long Count, long AtUnixMs, string Operation, string Cause);

/// <summary>The row of an entity. It exists while the entity has a state, a lock or messages.</summary>
internal sealed class Entity(string id)
{
    public string Id => id;

    public bool HasState { get; set; }

    public long UpdatedUnixMs { get; set; }

    public WorkflowSender? LockedBy { get; set; }

    /// <summary>How many more operations run one at a time, to find the one whose result was refused in a batch.</summary>
    public long SingleOperations { get; set; }

    /// <summary>Null if there are none.</summary>
    public FailedSignals? Dropped { get; set; }

    public Mailbox Inbox { get; } = new(id, 0);

    /// <summary>The messages of the lock's holder, which pass those in the inbox.</summary>
    public Mailbox HolderInbox { get; } = new(id, 1);

    public long Backlog => Inbox.Count + HolderInbox.Count;

    public bool IsEmpty => !HasState && LockedBy is null && Backlog == 0;

    public static Entity Decode(string id, byte[] row)
    {
        var reader = new CompactReader(row);
        var entity = new Entity(id)
        {
            HasState = reader.Flag(),
            UpdatedUnixMs = reader.Number(),
            SingleOperations = reader.Number(),
            LockedBy = reader.Flag() ? EventCoding.ReadSender(ref reader) : null,
        };
        entity.Inbox.Read(ref reader);
        entity.HolderInbox.Read(ref reader);
        entity.Dropped = reader.IsAtEnd ? null : new(reader.Number(), reader.Number(), reader.Text(), reader.Text());
        return entity;
    }

    public Mailbox MailboxOf(byte lane) => lane == Inbox.Lane ? Inbox : HolderInbox;

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Flag(HasState);
        writer.Number(UpdatedUnixMs);
        writer.Number(SingleOperations);
        writer.Optional(LockedBy, EventCoding.WriteSender);
        Inbox.Write(writer);
        HolderInbox.Write(writer);
        if (Dropped is { } dropped)
        {
            writer.Numbers(dropped.Count, dropped.AtUnixMs);
            writer.Text(dropped.Operation);
            writer.Text(dropped.Cause);
        }

        return writer.Written;
    }
}
