using System.Text.Json.Serialization;

namespace ActorCluster.Timelines;

internal enum ItemKind
{
    Event,
    Group,
    Commit,
    Key,
    Delayed,
    Workflow,
    Activity,

    /// <summary>Any other step of a workflow.</summary>
    Step,
    Signal,
    Saga,
    Schedule,
    Entity,
    Table,
    Projection,
    Note,
    Operator,
}

internal enum RepairAction
{
    Retry,
    Redrive,
    Rewind,
    Cancel,
}

/// <summary>A change that applies to a failed item, and that the caller may make. Its action ends the path of the item's route.</summary>
[method: JsonConstructor]
internal sealed record TimelineRepair(string Action)
{
    public TimelineRepair(RepairAction action)
        : this(Words.Of(action))
    {
    }

    /// <summary>The event, for a group or a table.</summary>
    public long? Offset { get; init; }

    /// <summary>A table's name, or its ID if the name is ambiguous.</summary>
    public string? Table { get; init; }

    /// <summary>The workflow's task to retry, unless <see cref="Activity"/> names it.</summary>
    public int? Task { get; init; }

    public string? Activity { get; init; }
}

/// <param name="Items">A tree in reading order: each item is followed by its effects, which are one level deeper.</param>
/// <param name="IsRestricted">Whether the caller's permissions may hide items.</param>
/// <param name="HasEarlierCauses">Whether the first item has a cause that was left out; for a stream, whether events were.</param>
internal sealed record TimelineReply(IReadOnlyList<TimelineItem> Items, bool IsRestricted, bool HasEarlierCauses)
{
    /// <summary>The key of the event, or of the nearest event among the causes, or else of all events. Null if there is none.</summary>
    public string? Key { get; init; }
}

/// <summary>One line of a timeline.</summary>
[method: JsonConstructor]
internal sealed record TimelineItem(string Kind, string Title)
{
    public TimelineItem(ItemKind kind, string title)
        : this(Words.Of(kind), title)
    {
    }

    public int Depth { get; init; }

    /// <summary>Whether this is the event or the workflow that was asked for.</summary>
    public bool IsSubject { get; init; }

    /// <summary>Whether some of its effects may be left out, because the timeline is too large.</summary>
    public bool HasMore { get; init; }

    public DateTimeOffset? At { get; init; }

    public string? State { get; init; }

    /// <summary>Explains the state.</summary>
    public string? Note { get; init; }

    /// <summary>The time of the next attempt, or of a delayed event.</summary>
    public DateTimeOffset? DueAt { get; init; }

    public string? Error { get; init; }

    /// <summary>The beginning of an event's data, a key's value or an activity's result.</summary>
    public string? Data { get; init; }

    public string? Topic { get; init; }

    /// <summary>An event's offset. A group has that of the event which holds it up, and a signal that of its cause.</summary>
    public long? Offset { get; init; }

    /// <summary>The ID or name of a workflow instance, saga, entity, schedule, group or table. A key is in Base64.</summary>
    public string? Id { get; init; }

    /// <summary>The beginning of an event's key.</summary>
    public string? Key { get; init; }

    /// <summary>The reason that an operator has given.</summary>
    public string? Reason { get; init; }

    /// <summary>Null if there are none.</summary>
    public IReadOnlyList<TimelineRepair>? Repairs { get; init; }

    public string? TraceId { get; init; }

    public string? TraceUrl { get; init; }
}
