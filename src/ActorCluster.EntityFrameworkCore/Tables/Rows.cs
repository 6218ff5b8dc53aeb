using System.ComponentModel;

namespace ActorCluster.EntityFrameworkCore.Tables;

// Applications' migrations and databases hold these names and numbers, so any change here forces a migration on every application.
// The types are public for compiled models, and not sealed for lazy-loading proxies.
// Times are numbers, because SQLite's provider cannot compare a DateTimeOffset.

/// <summary>What a row of the outbox sends.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MessageKind
{
    /// <summary>An event whose data is JSON.</summary>
    JsonEvent = 0,

    /// <summary>An event whose data is any bytes.</summary>
    BinaryEvent = 1,

    /// <summary>The start of a saga.</summary>
    Saga = 2,

    /// <summary>The start of a workflow.</summary>
    Workflow = 3,
}

/// <summary>What the relay does with a row of the outbox.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MessageState
{
    /// <summary>The relay sends the row.</summary>
    Pending = 0,

    /// <summary>The cluster has refused the row, and the relay skips it.</summary>
    Parked = 1,

    /// <summary>The relay deletes the row without sending it. No other code deletes rows, so a batch is either whole or gone.</summary>
    Discarded = 2,
}

/// <summary>An event or a start that has not reached the cluster yet. Public for compiled models; use the outbox instead.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public class OutboxRow
{
    private bool _isFrozen;

    /// <summary>Orders the saves. The database generates it.</summary>
    public long Id { get; set; }

    /// <summary>Encodes the row's position in its save, and tells it from a row with the same ID in a restored database.</summary>
    public long Nonce { get; set; }

    /// <summary>What the row sends.</summary>
    public MessageKind Kind { get; set; }

    /// <summary>What the relay does with the row.</summary>
    public MessageState State { get; set; }

    /// <summary>A hash of an event's topic and key. A parked row holds back the other rows of its lane. Null: the row has no key.</summary>
    public long? Lane { get; set; }

    /// <summary>The topic, the saga definition or the workflow's name.</summary>
    public string Target { get; set => field = _isFrozen ? field : value; } = "";

    /// <summary>The event's key, or the ID of the saga or workflow instance.</summary>
    public string? Key { get; set => field = _isFrozen ? field : value; }

    /// <summary>The event's type, or the workflow's version.</summary>
    public string? Type { get; set => field = _isFrozen ? field : value; }

    /// <summary>The event's data, or the input.</summary>
    public byte[]? Data { get; set; }

    /// <summary>The event's message ID.</summary>
    public string? MessageId { get; set => field = _isFrozen ? field : value; }

    /// <summary>A JSON object with the event's headers and the trace.</summary>
    public string? Headers { get; set => field = _isFrozen ? field : value; }

    /// <summary>The event's lifetime in its topic; null: no limit.</summary>
    public long? ExpiresAfterTicks { get; set; }

    /// <summary>When the event enters its topic; null: at once.</summary>
    public long? DeliverAtUnixMs { get; set; }

    /// <summary>When the application added the first message of this row's save.</summary>
    public long CreatedAtUnixMs { get; set; }

    /// <summary>Why the row is parked.</summary>
    public string? Error { get; set; }

    /// <summary>Keeps the message as it is, also if the application's interceptor trims or lowers every string that is saved.</summary>
    internal void Freeze() => _isFrozen = true;
}

/// <summary>The only row of its table. Public for compiled models.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public class OutboxIdentityRow
{
    /// <summary>Always 1.</summary>
    public int Id { get; set; }

    /// <summary>Names the outbox's marker topic, so that no two databases share that topic.</summary>
    public Guid Identity { get; set; }
}

/// <summary>An event that a consumer group has handled. Public for compiled models; use the inbox instead.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public class InboxRow
{
    /// <summary>The topic, a slash and the group.</summary>
    public string Consumer { get; set; } = "";

    /// <summary>The event's offset.</summary>
    public long Offset { get; set; }

    /// <summary>The publish time or a hash of it. It is part of the key, because a restored cluster uses the same offsets again.</summary>
    public long PublishedAtUnixMs { get; set; }

    /// <summary>When the handler was called.</summary>
    public long HandledAtUnixMs { get; set; }
}

/// <summary>The progress of a projection. Public for compiled models.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public class ProjectionRow
{
    /// <summary>The projection's name.</summary>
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
