using System.Text;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows;

/// <summary>The numbers are stored.</summary>
internal enum WorkflowEventKind : byte
{
    TurnStarted,
    Started,
    Ended,
    Terminated,
    Suspended,
    Resumed,
    Rewound,
    ActivityScheduled,
    ActivityCompleted,
    ActivityFailed,
    ChildStarted,
    ChildCompleted,
    ChildFailed,
    TimerCreated,
    TimerFired,
    EventSent,
    EventRaised,
    EntitySignaled,
    EntityCalled,
    EntityCompleted,
    EntityFailed,
    LockRequested,
    LockGranted,
    LockReleased,

    // These occur only in a worker's response.
    Continued,
    CarriedOver,
    CustomStatus,
    TraceSpan,
    EntityState,

    /// <summary>Only in an inbox: asks the next turn to look at an awaited state. See <see cref="Rules.StateWaits"/>.</summary>
    LookDue,

    /// <summary>Only in a response: that look. It has the step's result or failure, or else the version that it has seen.</summary>
    Looked,
}

/// <summary>An entry of a history, a message on its way to an instance or an entity, or an action in a worker's response.</summary>
internal sealed record WorkflowEvent(WorkflowEventKind Kind)
{
    public const int NoTask = -1;

    /// <summary>The number that the workflow's code gave an action. A result has the number of its action.</summary>
    public int TaskId { get; init; } = NoTask;

    public long AtUnixMs { get; init; }

    /// <summary>The name of the workflow, activity, event or entity operation.</summary>
    public string? Name { get; init; }

    public string? Version { get; init; }

    /// <summary>The input, output or reason.</summary>
    public string? Data { get; init; }

    /// <summary>The instance or entity that an action is for.</summary>
    public string? Target { get; init; }

    /// <summary>Identifies a call of an entity, or a critical section.</summary>
    public string? RequestId { get; init; }

    public long DueUnixMs { get; init; }

    public WorkflowStatus Status { get; init; }

    public WorkflowFailure? Failure { get; init; }

    public IReadOnlyDictionary<string, string>? Tags { get; init; }

    public WorkflowTrace? Trace { get; init; }

    /// <summary>The parent of a started instance, or the sender of a message to an entity.</summary>
    public WorkflowSender? Sender { get; init; }

    public IReadOnlyList<string>? LockSet { get; init; }

    /// <summary>The name of the external event that carried a message to an entity. The response then is an external event too.</summary>
    public string? CarrierName { get; init; }

    /// <summary>What an activity named <see cref="WorkflowNames.Commit"/> changes. Histories keep only its input.</summary>
    public WorkflowCommit? Commit { get; init; }

    /// <summary>Whether the workflow's code has asked for it, and must ask for it again in each replay.</summary>
    public bool IsAction => Kind is WorkflowEventKind.ActivityScheduled or WorkflowEventKind.ChildStarted or WorkflowEventKind.TimerCreated
        or WorkflowEventKind.EventSent or WorkflowEventKind.EntitySignaled or WorkflowEventKind.EntityCalled
        or WorkflowEventKind.LockRequested or WorkflowEventKind.LockReleased;
}

internal sealed record WorkflowFailure(string Type, string Message)
{
    public const string CanceledType = "Canceled";
    public const string BreakerOpenType = "actorcluster.breaker-open";
    public const string OperatorType = "OperatorFailed";
    public const string SkippedType = "Skipped";
    public const string LimitType = "LimitExceeded";
    public const string TakenIdType = "AlreadyExists";
    public const string OversizedChildType = "InputTooLarge";
    public const string RewindRefusedType = "RewindRefused";

    public string? StackTrace { get; init; }

    public bool IsNonRetriable { get; init; }

    /// <summary>Inner failures and properties, in the protocol's encoding.</summary>
    public ReadOnlyMemory<byte> Details { get; init; }

    public static WorkflowFailure Permanent(string type, string message) => new(type, message) { IsNonRetriable = true };

    public static WorkflowFailure OfLimit(string what, long size, string setting, long limit) =>
        Permanent(LimitType, $"{what}: {size}; actorcluster.workflows.{setting} allows {limit}");

    public static WorkflowFailure Canceled(string message) => Permanent(CanceledType, message);

    /// <summary>The type is .NET's, so that <c>IsCausedBy&lt;TimeoutException&gt;()</c> finds it.</summary>
    public static WorkflowFailure OfTimeout(string message) => new("System.TimeoutException", message);

    public static WorkflowFailure OfAction(string problem) => Permanent("InvalidAction", problem);

    /// <summary>Adds a string <c>Value</c> to the map in field 6 of the protocol's <c>TaskFailureDetails</c>.</summary>
    public WorkflowFailure WithProperty(string name, string text)
    {
        byte[] entry = [.. Field(1, Encoding.UTF8.GetBytes(name)), .. Field(2, Field(3, Encoding.UTF8.GetBytes(text)))];
        return this with { Details = (byte[])[.. Details.Span, .. Field(6, entry)] };
    }

    private static byte[] Field(int number, byte[] content)
    {
        const int HasLength = 2;
        var writer = new RecordWriter();
        writer.Number((number << 3) | HasLength);
        writer.Bytes(content);
        return writer.Written.ToArray();
    }
}

/// <summary>W3C trace context.</summary>
internal sealed record WorkflowTrace(string Parent, string? State);

internal sealed record WorkflowSender(string Id, string ExecutionId, int TaskId = WorkflowEvent.NoTask)
{
    public string? Name { get; init; }

    public string? Version { get; init; }
}

/// <summary>What a step commits. All of it applies, or nothing.</summary>
internal abstract record WorkflowCommit
{
    /// <summary>The same operations that a client's commit has. The first is a <c>RequireKeys</c>.</summary>
    public abstract IReadOnlyList<Operation> PartsIn(INestedCommands commands);
}

/// <summary>The message of commits.proto.</summary>
internal sealed record CommitMessage(ReadOnlyMemory<byte> Bytes) : WorkflowCommit
{
    /// <summary>Reads a copy, because a topic keeps its latest events in memory, and a turn's entry can be large.</summary>
    public override IReadOnlyList<Operation> PartsIn(INestedCommands commands) => commands.ReadCommit(Bytes.ToArray());
}
