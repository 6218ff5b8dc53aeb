namespace ActorCluster.EntityFrameworkCore.Tables;

// Applications' migrations and databases hold these names and numbers. The classes are not sealed, for lazy-loading proxies.
// Times are numbers, because SQLite's provider cannot compare a DateTimeOffset.
internal enum MessageKind
{
    JsonEvent = 0,
    BinaryEvent = 1,
    Saga = 2,
    Workflow = 3,
}

internal enum MessageState
{
    Pending = 0,
    Parked = 1,

    /// <summary>The relay deletes the row without sending it. No other code deletes rows, so a batch is either whole or gone.</summary>
    Discarded = 2,
}

/// <summary>An event or a start that has not reached the cluster yet.</summary>
internal class OutboxRow
{
    public long Id { get; set; }

    /// <summary>A random number that tells this row from one that has the same ID after the database was restored.</summary>
    public long Nonce { get; set; }

    public MessageKind Kind { get; set; }

    public MessageState State { get; set; }

    /// <summary>A hash of an event's topic and key. A parked row holds back the later rows of its lane. Null: the row has no key.</summary>
    public long? Lane { get; set; }

    /// <summary>The topic, the saga definition or the workflow's name.</summary>
    public string Target { get; set; } = "";

    /// <summary>The event's key, or the ID of the saga or workflow instance.</summary>
    public string? Key { get; set; }

    /// <summary>The event's type, or the workflow's version.</summary>
    public string? Type { get; set; }

    /// <summary>The event's data, or the input.</summary>
    public byte[]? Data { get; set; }

    public string? MessageId { get; set; }

    /// <summary>A JSON object.</summary>
    public string? Headers { get; set; }

    public long? ExpiresAfterTicks { get; set; }

    public long? DeliverAtUnixMs { get; set; }

    public long CreatedAtUnixMs { get; set; }

    /// <summary>Why the row is parked.</summary>
    public string? Error { get; set; }
}

/// <summary>The only row of its table. It names the outbox's marker topic, so that no two databases share that topic.</summary>
internal class OutboxIdentityRow
{
    public int Id { get; set; }

    public Guid Identity { get; set; }
}

/// <summary>An event that a consumer group has handled.</summary>
internal class InboxRow
{
    /// <summary>The topic, a slash and the group.</summary>
    public string Consumer { get; set; } = "";

    public long Offset { get; set; }

    /// <summary>Part of the primary key, because a restored cluster uses the same offsets again for other events.</summary>
    public long PublishedAtUnixMs { get; set; }

    public long HandledAtUnixMs { get; set; }
}

/// <summary>The progress of a projection.</summary>
internal class ProjectionRow
{
    public string Name { get; set; } = "";

    /// <summary>Names the projection's lock in the cluster, so that no two databases share that lock.</summary>
    public Guid Identity { get; set; }

    /// <summary>The fence: only the run that wrote this value may advance the position.</summary>
    public Guid Owner { get; set; }

    /// <summary>The offset of the last applied event.</summary>
    public long Position { get; set; }

    /// <summary>The publish time of that event; null before the first one.</summary>
    public long? PublishedAtUnixMs { get; set; }
}
