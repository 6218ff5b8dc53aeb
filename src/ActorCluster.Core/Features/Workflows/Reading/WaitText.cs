using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;

namespace ActorCluster.Core.Workflows.Reading;

/// <summary>The words for what an instance waits for. Routes, commands and the dashboard all show these.</summary>
/// <param name="hidesOthers">See <see cref="WaitDepth.HidesOthers"/>.</param>
internal sealed class WaitText(bool hidesOthers)
{
    public const string Deadlock = "; it or a descendant cannot start, because waiting parents hold all slots of its limit";
    public const string Timer = "a timer";
    public const string StartTime = "its scheduled start";

    private const int MaxErrorLength = 600;
    private const int MaxEventNames = 5;

    public static string Work(WorkKind kind, string name) => kind switch
    {
        WorkKind.Turn => $"workflow '{name}'",
        WorkKind.Activity when name == WorkflowNames.Commit => "its commit",
        WorkKind.Activity => $"activity '{name}'",
        WorkKind.Entity => $"entity '{name}'",
        _ => $"signal '{name}'",
    };

    /// <summary>All that decides which worker accepts the work, such as "activity 'Pay' in version '2'".</summary>
    public static string Queue(QueueName queue) => Work(queue.Kind, queue.Name)
        + (queue.Version is "" ? "" : $" in version '{queue.Version}'")
        + (queue.Hub is "" ? "" : $" of task hub '{queue.Hub}'");

    public static string Child(string id, string? name, FailedAttempts? failures) =>
        $"child {(name is null ? "" : $"workflow '{name}', ")}instance '{id}'{Earlier(failures)}";

    /// <summary>After one failure, the timer could also be part of a <c>catch</c> block.</summary>
    public static string Retry(FailedAttempts failures, bool isHistoryCut)
    {
        var kind = failures.Action.Kind == WorkflowEventKind.ChildStarted ? WorkKind.Turn : WorkKind.Activity;
        var work = Work(kind, failures.Action.Name ?? "");
        return failures.IsRefusedCommit ? $"a retry of its commit, which was refused with {Error(failures.Last)}"
            : failures.Count == 1 ? $"a timer, probably before a retry: {work} has failed with {Error(failures.Last)}"
            : $"a retry of {work}, which has failed {(isHistoryCut ? "at least " : "")}{failures.Count} times, "
                + $"last with {Error(failures.Last)}";
    }

    public static string Held(WorkItem item, LimitSettings limit, LimitHold hold)
    {
        var work = Work(item.Kind, item.Name);
        var key = item.Flow.Key == "" ? "work without a key" : $"key '{item.Flow.Key}'";
        return hold switch
        {
            LimitHold.Pause => $"{work}, which an operator has paused",
            LimitHold.Concurrency => $"{work}, held by its limit of {limit.MaxConcurrent} at once",
            LimitHold.KeyConcurrency => $"{work}, held by its limit of {limit.MaxConcurrentPerKey} at once for {key}",
            LimitHold.Rate => FormattableString.Invariant($"{work}, held by its limit of {limit.PerSecond} a second"),
            _ => FormattableString.Invariant($"{work}, held by its limit of {limit.PerSecondPerKey} a second for {key}"),
        };
    }

    public static string State(AwaitedStream stream) => $"a state of stream '{Cut(stream.Key)}' in topic '{stream.Topic}'";

    public static string Stalled(WorkItem turn) => $"a worker with a fix: {Cut(turn.LastError)}";

    public static string Failure(WorkflowFailure? failure) => $"an operator to rewind, dismiss or purge it after {Error(failure)}";

    public static string Overruns(int count) => count == 0 ? "" : $"; attempts that were given up but still run hold {count} of the slots";

    public static string Resume(IReadOnlyList<WorkflowEvent> unread) => $"an operator to resume it{Unread(unread)}";

    public static string Unread(IReadOnlyList<WorkflowEvent> events) => events.Count == 0 ? "" : $"; it has not yet read {Names(events)}";

    /// <param name="steps">The history.</param>
    /// <param name="isOnlyWait">Whether nothing else is open, so that only an event can move the instance.</param>
    public static string Event(OpenSteps steps, bool isOnlyWait) => (isOnlyWait ? "an external event" : "perhaps an external event") + (
        steps.UnansweredEvents.Count > 0 ? $"; it has received {Names(steps.UnansweredEvents)} and has taken no step since"
        : steps.EarlierEvents.Count > 0 ? $"; before its last step it received {Names(steps.EarlierEvents)}"
        : "");

    /// <summary>An activity, a turn or an entity's batch, in the state of its work item.</summary>
    /// <param name="item">The item.</param>
    /// <param name="worker">The worker that holds it.</param>
    /// <param name="isUnserved">Whether it is queued, and no connected worker accepts it.</param>
    /// <param name="failures">The attempts of a retry policy before this item.</param>
    public string Item(WorkItem item, Worker? worker, bool isUnserved, FailedAttempts? failures)
    {
        var work = item.Kind switch
        {
            WorkKind.Turn => $"a turn of {Work(item.Kind, item.Name)}",
            WorkKind.Entity => $"a batch of {Work(item.Kind, item.Name)}",
            _ => Work(item.Kind, item.Name),
        };
        var attempt = item.Attempt + (failures?.Count ?? 0);
        return item switch
        {
            { Cause: WorkCause.FailedCleanup } => $"an operator to clean up by hand, and then to skip this: {Cut(item.Reason)}",
            { Name: WorkflowNames.Stuck, Kind: WorkKind.Activity } => $"an operator to retry or skip a parked step: {Cut(item.Reason)}",
            { State: WorkState.Parked } => $"{work}, which is parked: {Cut(item.Reason)}",
            { IsBlocked: true } => $"a worker whose code matches its history; the last one reported: {Cut(item.LastError)}",
            _ when isUnserved => $"{Queue(QueueName.Of(item))}, which no connected worker offers{Earlier(item, failures)}",
            { State: WorkState.Leased } => $"{work}, running on {WorkerName(worker)}, attempt {attempt}{Earlier(item, failures)}",
            { State: WorkState.Queued } => $"{work}, queued until a worker has room{Earlier(item, failures)}",
            { Cause: WorkCause.AwaitsStep, Kind: WorkKind.Turn } => "its canceled activities to end, before it cleans up",
            { Cause: WorkCause.AwaitsStep } => $"{work}, a compensation that lets its step finish first",
            { Cause: WorkCause.None, Losses: 0, Abandons: 0, Kind: WorkKind.Activity } => $"{work}, held back by its circuit breaker",
            { Cause: WorkCause.None, Losses: 0, Abandons: 0 } => $"{work}, which collects more results first",
            _ => $"{work}, pausing before attempt {attempt}{Earlier(item, failures)}",
        };
    }

    /// <param name="call">The call; null for a request for the lock.</param>
    /// <param name="entity">The entity's ID.</param>
    /// <param name="holder">The other instance that has locked it.</param>
    /// <param name="batch">What the entity itself waits for.</param>
    public string Entity(WorkflowEvent? call, string entity, string? holder, Wait? batch) =>
        $"{(call is null ? "the lock" : $"operation '{call.Name}'")} of entity '{entity}'" + (
            holder is not null ? $", which is locked by {Holder(holder)}"
            : batch is not null && !hidesOthers ? $", which waits for {batch.Text}"
            : "");

    /// <param name="item">The activity.</param>
    /// <param name="latest">The circuit with the latest failure, which may be another instance's.</param>
    /// <param name="count">How many circuits are open.</param>
    public string OpenCircuits(WorkItem item, WorkerCircuit latest, int count) =>
        $"{Work(item.Kind, item.Name)}, held by its open circuit"
        + (count > 1 ? $" on each of {count} workers" : "")
        + (hidesOthers || latest.LastError == "" ? "" : $"; the last error: {latest.LastError}");

    public string Unlock(string holder) => $"{Holder(holder)} to release its lock";

    private static string Earlier(WorkItem item, FailedAttempts? failures) =>
        item.LastError is "" ? Earlier(failures) : $"; the last attempt gave no result: {Cut(item.LastError)}";

    private static string Earlier(FailedAttempts? failures) =>
        failures is null ? "" : $"; the last attempt failed with {Error(failures.Last)}";

    public static string Error(WorkflowFailure? failure) => failure is null ? "no error" : Cut($"{failure.Type}: {failure.Message}");

    public static string Cut(string text, int maxLength = MaxErrorLength) =>
        text.Length <= maxLength ? text : text[..(char.IsHighSurrogate(text[maxLength - 1]) ? maxLength - 1 : maxLength)] + "…";

    private static string Names(IEnumerable<WorkflowEvent> events)
    {
        List<string> names = [.. events.Reverse().Select(each => $"'{each.Name}'").Distinct()];
        var more = names.Count > MaxEventNames ? $" and {names.Count - MaxEventNames} more" : "";
        return $"the {(names.Count == 1 ? "event" : "events")} {string.Join(", ", names.Take(MaxEventNames).Reverse())}{more}";
    }

    private string Holder(string id) => hidesOthers ? "another instance" : $"instance '{id}'";

    private string WorkerName(Worker? worker) => worker is null || hidesOthers
        ? "a worker"
        : $"worker {worker.Address} at {worker.Node}{(worker.IsClosed ? ", which has disconnected" : "")}";
}
