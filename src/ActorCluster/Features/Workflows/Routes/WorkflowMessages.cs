using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Workflows.Protocol;

namespace ActorCluster.Workflows.Routes;

// The bodies of the routes of workflows. The OpenAPI document is made from them. Workers choose the format of payloads, so responses
// have them as strings.
internal sealed record StartWorkflowBody(
    string Name, string? Id = null, JsonElement? Input = null, string? Version = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Dictionary<string, string>? Tags = null);

/// <summary>An <c>Event</c> with its <c>Data</c>, and the workflow to start first if the instance is missing or has ended.</summary>
internal sealed record StartOrSignalBody(
    string Name, string Event, JsonElement? Data = null, JsonElement? Input = null, string? Version = null,
    Dictionary<string, string>? Tags = null);

internal sealed record StartOrSignalReply(string Id, bool IsStarted);

/// <summary>The matching instances of one page. Repeat the request with <c>after</c> until <c>Next</c> is null, and add up.</summary>
internal sealed record WorkflowCountReply(long Count, IReadOnlyDictionary<string, long> ByStatus, string? Next);

/// <summary>The result of a change. <c>Changed</c> is 0 if there was nothing to do.</summary>
internal sealed record WorkflowChangeReply(string Id, int Changed)
{
    /// <summary>After a skip of open activities, what the workflow's code gets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Outcome { get; init; }

    /// <summary>After a retry, why the new attempt cannot begin yet, such as "waits for the circuit of activity 'Pay'".</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Delay { get; init; }
}

internal sealed record WorkflowFailureReply(string Type, string Message, string? StackTrace)
{
    public static WorkflowFailureReply? Of(WorkflowFailure? failure) =>
        failure is null ? null : new(failure.Type, failure.Message, failure.StackTrace);
}

/// <summary>What an instance or an entity waits for. <c>Text</c> completes "It waits for", and <c>TaskId</c> names an activity.</summary>
/// <remarks><c>Topic</c> and <c>Key</c> name the stream of a wait for a state.</remarks>
internal sealed record WaitReply(
    string Kind, string Text, string? Problem, DateTimeOffset? Since, DateTimeOffset? Until, int? TaskId, string? Activity, string? Target,
    string? LockHolder, string? Topic, string? Key)
{
    public static WaitReply Of(Wait wait) => new(
        Words.Of(wait.Kind), wait.Text, wait.Problem is { } problem ? Words.Of(problem) : null, TimeOf(wait.SinceUnixMs),
        TimeOf(wait.UntilUnixMs), wait.TaskId, wait.Activity, wait.Target, wait.LockHolder, wait.Stream?.Topic, wait.Stream?.Key);

    public static DateTimeOffset? TimeOf(long unixMs) =>
        unixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(unixMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())) : null;
}

/// <summary>An instance. In a list it has no payloads, and only the most serious of its <c>WaitCount</c> waits.</summary>
internal sealed record WorkflowReply(
    string Id, string Name, string? Version, string Status, DateTimeOffset CreatedAt, DateTimeOffset UpdatedAt, string? Parent,
    int Parked, long HistoryEvents, long HistoryBytes, IReadOnlyDictionary<string, string>? Tags, WorkflowFailureReply? Failure,
    string? Input, string? Output, string? CustomStatus, string? TaskHub, bool IsCanceling, IReadOnlyList<WaitReply> Waits, long WaitCount,
    IReadOnlyList<string>? AfterCancel)
{
    /// <summary>The signals that the instance had not taken at its end.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? DroppedSignals { get; init; }

    public static WorkflowReply Of(WorkflowInfo info) => new(
        info.Id, info.Name, info.Version, Words.Of(info.Status), DateTimeOffset.FromUnixTimeMilliseconds(info.CreatedUnixMs),
        DateTimeOffset.FromUnixTimeMilliseconds(info.UpdatedUnixMs), info.ParentId, info.Parked, info.HistoryEvents, info.HistoryBytes,
        info.Tags, WorkflowFailureReply.Of(info.Failure), info.Input, info.Output, info.CustomStatus, info.Hub is "" ? null : info.Hub,
        info.IsCanceling, [.. info.Waits.Select(WaitReply.Of)], info.WaitCount, info.AfterCancel)
    {
        DroppedSignals = info.DroppedSignals,
    };
}

internal sealed record WorkflowList(IReadOnlyList<WorkflowReply> Workflows, string? Next);

/// <summary>An event of a history. A result has the <c>TaskId</c> of its action, and an entity's response its <c>RequestId</c>.</summary>
internal sealed record HistoryEventReply(
    string Kind, DateTimeOffset At, int? TaskId, string? Name, string? Target, DateTimeOffset? DueAt, string? Data,
    WorkflowFailureReply? Failure, string? RequestId, IReadOnlyList<string>? LockSet)
{
    /// <summary>Whether the result is an operator's, who has skipped the activity.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSkipped { get; init; }

    public static HistoryEventReply Of(WorkflowEvent each) => new(
        JsonNamingPolicy.CamelCase.ConvertName(each.Kind.ToString()), DateTimeOffset.FromUnixTimeMilliseconds(each.AtUnixMs),
        each.TaskId < 0 ? null : each.TaskId, NamedCommits.NameOf(each), each.Target,
        each.DueUnixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(each.DueUnixMs) : null, each.Data,
        WorkflowFailureReply.Of(each.Failure), each.RequestId, each.LockSet)
    {
        IsSkipped = each.Tag(WorkflowTags.Skipped) != "",
    };
}

internal sealed record HistoryPage(IReadOnlyList<HistoryEventReply> Events, string? Next);

/// <summary>Events are <c>HistoryEvent</c> messages of the Durable Task protocol, in protobuf's JSON.</summary>
/// <remarks><c>Defaults</c> names the rules under which the instance began.</remarks>
internal sealed record ExportPage(IReadOnlyList<JsonElement> Events, bool IsRewinding, string? Next, int Defaults);

/// <summary>An instance that a filter matches. If it is not changed, or would not be in a dry run, <c>Obstacle</c> says why.</summary>
internal sealed record BulkItemReply(string Id, string Name, bool IsChanged, string? Obstacle)
{
    /// <inheritdoc cref="WorkflowChangeReply.Delay"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Delay { get; init; }
}

/// <summary>One page of a change of many instances. Repeat the request with <c>after</c> until <c>Next</c> is null.</summary>
internal sealed record BulkReply(IReadOnlyList<BulkItemReply> Workflows, bool IsDryRun, string? Next);

/// <summary>An entity. In a list it has no <c>State</c>. <c>Backlog</c> counts the messages that wait.</summary>
internal sealed record EntityReply(
    string Id, DateTimeOffset? UpdatedAt, long Backlog, bool IsLocked, string? LockedBy, bool HasState, string? State,
    IReadOnlyList<WaitReply> Waits)
{
    /// <summary>The latest signal whose operation has thrown, and how many came before it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DroppedSignal { get; init; }

    public static EntityReply Of(EntityInfo info) => new(
        info.Id, WaitReply.TimeOf(info.UpdatedUnixMs), info.Backlog, info.LockedBy is not null, info.LockedBy, info.HasState, info.State,
        [.. info.Waits.Select(WaitReply.Of)])
    {
        DroppedSignal = info.Dropped is { } last
            ? $"'{last.Operation}' at {WaitReply.TimeOf(last.AtUnixMs):u} ({last.Count} so far): {last.Cause}"
            : null,
    };
}

internal sealed record EntityList(IReadOnlyList<EntityReply> Entities, string? Next);

internal sealed record ParkedItemReply(string Id, string Kind, string Name, string Reason);

internal sealed record ParkedList(IReadOnlyList<ParkedItemReply> Items);

/// <summary>A connected worker, with the items that it holds. <c>Accepts</c> is empty if it takes all work.</summary>
internal sealed record WorkerReply(
    string Node, string Address, string? User, DateTimeOffset ConnectedAt, int Turns, int MaxTurns, int Activities, int MaxActivities,
    int Entities, int MaxEntities, IReadOnlyList<string> Accepts)
{
    public static WorkerReply Of(WorkerInfo info) => new(
        info.Worker.Node, info.Worker.Address, info.Worker.User, DateTimeOffset.FromUnixTimeMilliseconds(info.Worker.ConnectedUnixMs),
        info.Turns, info.Worker.MaxTurns, info.Activities, info.Worker.MaxActivities, info.Entities, info.Worker.MaxEntities,
        [.. info.Worker.Filters.Select(filter => filter.Name)]);
}

/// <summary>Work that waits because no connected worker accepts its name and version.</summary>
internal sealed record UnservedWork(string Kind, string Name, string? Version);

/// <summary>Work that waits for a worker, and when its oldest item was queued.</summary>
internal sealed record QueueReply(string Work, DateTimeOffset? Since, bool IsUnserved)
{
    public static QueueReply Of(QueueAge age) => new(WaitText.Queue(age.Queue), WaitReply.TimeOf(age.SinceUnixMs), age.IsUnserved);
}

internal sealed record WorkersReply(
    IReadOnlyList<WorkerReply> Workers, long Queued, IReadOnlyList<UnservedWork> Unserved, IReadOnlyList<QueueReply> Queues);
