using ActorCluster.Core.Events;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>The small row of a workflow instance, which every event rewrites.</summary>
internal sealed class Instance(string id, string name)
{
    public string Id => id;

    public string Name => name;

    public string? Version { get; set; }

    /// <summary>Changes with each start and continue-as-new, so that late results of an earlier execution are dropped.</summary>
    public string ExecutionId { get; set; } = "";

    public WorkflowStatus Status { get; set; }

    public long CreatedUnixMs { get; init; }

    public long UpdatedUnixMs { get; set; }

    public long StartAtUnixMs { get; set; }

    public long EndedUnixMs { get; set; }

    public WorkflowSender? Parent { get; init; }

    public bool HasHadTurn { get; set; }

    public long Rewinds { get; set; }

    /// <summary>The execution's activities and children that have no result yet.</summary>
    public long OpenTasks { get; set; }

    /// <summary>Whether the execution has had timers or children, which its end must remove.</summary>
    public bool HasWaits { get; set; }

    /// <summary>Whether the inbox has more than results of activities and children.</summary>
    public bool HasUrgentEvents { get; set; }

    /// <summary>The entities that the execution has locked or waits to lock. A failed execution keeps the list, but no lock.</summary>
    public List<string> Locks { get; private init; } = [];

    /// <summary>0 if there is no custom status.</summary>
    public long CustomStatusHash { get; set; }

    /// <summary>The worker's trace span for the execution, which later turns continue.</summary>
    public WorkflowEvent? TraceSpan { get; set; }

    /// <summary>The instance's place in the feed; 0 before it is first saved.</summary>
    public long Change { get; set; }

    public Mailbox Inbox { get; } = new(id, 0);

    public History History { get; } = new(id);

    public static Instance Decode(string id, byte[] row)
    {
        var reader = new CompactReader(row);
        var instance = new Instance(id, reader.Text())
        {
            Version = reader.OptionalText(),
            ExecutionId = reader.Text(),
            Status = (WorkflowStatus)reader.Octet(),
            CreatedUnixMs = reader.Number(),
            UpdatedUnixMs = reader.Number(),
            StartAtUnixMs = reader.Number(),
            EndedUnixMs = reader.Number(),
            Rewinds = reader.Number(),
            OpenTasks = reader.Number(),
            CustomStatusHash = reader.Number(),
            Change = reader.Number(),
            HasHadTurn = reader.Flag(),
            HasWaits = reader.Flag(),
            HasUrgentEvents = reader.Flag(),
            Parent = reader.Flag() ? EventCoding.ReadSender(ref reader) : null,
            TraceSpan = reader.Flag() ? EventCoding.Read(ref reader) : null,
            Locks = reader.Texts(),
        };
        instance.Inbox.Read(ref reader);
        instance.History.Read(ref reader);
        return instance;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Expect(160);
        writer.Text(name);
        writer.OptionalText(Version);
        writer.Text(ExecutionId);
        writer.Octet((byte)Status);
        writer.Numbers(CreatedUnixMs, UpdatedUnixMs, StartAtUnixMs, EndedUnixMs, Rewinds, OpenTasks, CustomStatusHash, Change);
        writer.Flag(HasHadTurn);
        writer.Flag(HasWaits);
        writer.Flag(HasUrgentEvents);
        writer.Optional(Parent, EventCoding.WriteSender);
        writer.Optional(TraceSpan, EventCoding.Write);
        writer.Texts(Locks);
        Inbox.Write(writer);
        History.Write(writer);
        return writer.Written;
    }
}
