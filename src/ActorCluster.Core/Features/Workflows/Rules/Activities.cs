using System.Text.Json;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>Opens activities, and closes each with one result: the first from any attempt, or a timeout's or an operator's.</summary>
internal class Activities(WorkflowStore workflows)
{
    private const int MaxReasonLength = 2000;

    /// <summary>How long a step is remembered after it was given up, in case one of its attempts still reports.</summary>
    private const long GivenUpForMs = 86_400_000;

    private readonly Compensations _compensations = new(workflows);

    private Dispatcher Work => workflows.Work;

    public static WorkflowEvent Failed(WorkflowFailure failure) => new(WorkflowEventKind.ActivityFailed) { Failure = failure };

    public void Schedule(Instance instance, WorkflowEvent action, TurnState turn)
    {
        var item = WithBreakers(WithEarlierAttempts(ItemOf(instance, action)), instance, action);
        instance.OpenTasks++;
        if (action.Name == WorkflowNames.Stuck)
        {
            Work.Park(item, ReasonIn(action.Data ?? ""));
            return;
        }

        if (!workflows.Context.Earlier.KnowsNoStateWaits && StateWaits.StreamOf(action) is { } stream)
        {
            if ((RefusalOf(instance, action)?.Failure ?? workflows.StateWaits.Begin(instance, action, stream)) is { } refusal)
            {
                workflows.Inboxes.Respond(instance.Id, instance.ExecutionId, Failed(refusal) with { TaskId = action.TaskId });
            }

            return;
        }

        var result = ResultWithoutAttempt(instance, action, turn) ?? (Work.Circuits.Refuse(item) is { } open ? Failed(open) : null);
        var heldUntilUnixMs = result is null ? _compensations.Hold(item, turn.Holds) : null;
        if (result is not null || (action.Name == WorkflowNames.Commit && heldUntilUnixMs is null))
        {
            result ??= turn.Commits.Apply(instance.Id, action);
            workflows.Inboxes.Respond(instance.Id, instance.ExecutionId, result with { TaskId = action.TaskId });
            return;
        }

        StorePayload(instance, item.Key, EventCoding.Encode(action).Span);
        if (heldUntilUnixMs is { } unixMs)
        {
            Work.Delay(item with { Cause = WorkCause.AwaitsStep, LastError = "a step that it compensates still runs" }, unixMs);
        }
        else
        {
            Work.Offer(item);
        }
    }

    public WorkItem ItemOf(Instance instance, WorkflowEvent action)
    {
        var key = new WorkKey(instance.Id, instance.ExecutionId, action.TaskId);
        return WithOptions(new WorkItem(key, WorkKind.Activity, action.Name!, action.Version ?? ""), instance, action);
    }

    /// <summary>Adds the hub, the rule for versions, the timeouts, the scope, the key and the priority.</summary>
    protected virtual WorkItem WithOptions(WorkItem item, Instance instance, WorkflowEvent action)
    {
        var inherits = action.Version is null && !string.IsNullOrEmpty(instance.Version);
        var ownRule = instance.FollowsWorkersVersions && item.Version != "" ? VersionRule.Preferred : instance.RuleOf(item.Version);
        var call = instance.HasFlowControl ? action : action with { Tags = null };
        return item with
        {
            Hub = instance.Hub,
            Flow = FlowClass.Of(call, Work.Limits.Find(item), instance.Flow),
            Version = inherits ? instance.Version! : item.Version,
            VersionRule = inherits ? VersionRule.Inherited : ownRule,
            TimeoutMs = action.Milliseconds(WorkflowTags.Timeout) ?? 0,
            HeartbeatTimeoutMs = action.Milliseconds(WorkflowTags.HeartbeatTimeout) ?? 0,
            Scope = action.Tag(WorkflowTags.Scope),
            Undoes = action.Tag(WorkflowTags.Undoes),
        };
    }

    /// <summary>Runs an activity whose delay is over. Returns false for a commit that must wait for the next entry.</summary>
    public bool Resume(WorkItem item, TurnCommits commits)
    {
        if (item.Name != WorkflowNames.Commit)
        {
            Work.Offer(item.Cause == WorkCause.AwaitsStep ? item with { Cause = WorkCause.None, LastError = "" } : item);
            return true;
        }

        var action = workflows.Store.Payload(item.Key.Encode())!;
        if (commits.Overlaps(action))
        {
            return false;
        }

        Close(item, commits.Apply(item.Key.Id, action));
        return true;
    }

    /// <summary>An attempt has ended. Its result is the activity's, unless that was given up; only then may it be null.</summary>
    public void Report(WorkItem item, WorkToken attempt, WorkflowEvent? result)
    {
        var isCurrent = item.State == WorkState.Leased && item.Token == attempt;
        item = Work.Late.Forget(item, attempt);
        _compensations.RepeatAfter(item);
        if (item.State == WorkState.GivenUp && result?.Kind == WorkflowEventKind.ActivityCompleted)
        {
            workflows.CanceledAttempts.NoteSuccess(item);
        }

        if (item.State != WorkState.GivenUp)
        {
            Finish(isCurrent ? item : Work.Late.Keep(item), result!, parksRepeat: true);
        }
        else if (item.LateAttempts.Count > 0)
        {
            Work.Update(item);
        }
        else
        {
            Work.Remove(item);
            _compensations.ReleaseAfter(item);
        }
    }

    /// <summary>An attempt has ended with a response that is not accepted. Returns the activity's failure.</summary>
    public virtual WorkflowFailure Refuse(WorkItem item, WorkToken attempt, WorkflowFailure reason)
    {
        var failure = reason with { Message = $"activity '{item.Name}': {reason.Message}" };
        Report(item, attempt, Failed(failure));
        return failure;
    }

    /// <summary>Gives an open activity a result that no attempt has sent. An attempt that runs is told to stop when it next asks.</summary>
    public void Close(WorkItem item, WorkflowEvent result) => Finish(Work.Late.Keep(item), result, parksRepeat: false);

    /// <summary>Fails the activities of a worker whose time is over. Returns how many there were.</summary>
    public virtual int TimeOut(WorkerSlots worker)
    {
        var now = workflows.NowUnixMs;
        var overdue = worker.After(0).Where(item => item.Kind == WorkKind.Activity && worker.DeadlineOf(item) <= now).ToList();
        var count = 0;
        foreach (var item in overdue.Select(each => worker.Find(each.Number)).OfType<WorkItem>())
        {
            // The activity gets another attempt instead if its worker is lost.
            var deadline = worker.DeadlineOf(item);
            if ((worker.Worker.IsClosed && item.HeldUntilUnixMs <= now) || workflows.Outages.NeedsNewAttempt(now - deadline))
            {
                continue;
            }

            var setting = item.TimeoutMs > 0 ? "" : " (actorcluster.workflows.activity-timeout)";
            var problem = deadline == worker.ResultDueOf(item)
                    ? $"gave no result within {worker.TimeoutMsOf(item)} ms{setting}"
                : deadline == WorkerSlots.HeartbeatDueOf(item) ? $"sent no heartbeat for {item.HeartbeatTimeoutMs} ms"
                : null;
            if (problem is not null)
            {
                var timeout = WorkflowFailure.OfTimeout($"activity '{item.Name}' {problem}");
                Work.Circuits.Count(item, timeout, workflows.Instances);
                Finish(Work.Late.Keep(item), Failed(timeout), parksRepeat: true);
                count++;
            }
        }

        return count;
    }

    /// <summary>The result of an activity that must not run; null for any other.</summary>
    protected virtual WorkflowEvent? ResultWithoutAttempt(Instance instance, WorkflowEvent action, TurnState turn) =>
        turn.Decided.GetValueOrDefault(action.TaskId) ?? RefusalOf(instance, action);

    /// <summary>The input is <c>{"reason": "…"}</c>, which the .NET SDK puts into an array. Any other input is shown as it is.</summary>
    private static string ReasonIn(string input)
    {
        string reason;
        try
        {
            var json = JsonElement.Parse(input);
            json = json.ValueKind == JsonValueKind.Array && json.GetArrayLength() == 1 ? json[0] : json;
            reason = json.ValueKind == JsonValueKind.Object && json.TryGetProperty("reason", out var given) ? given.ToString() : input;
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            reason = input;
        }

        return reason[..Math.Min(reason.Length, MaxReasonLength)];
    }

    private static WorkflowEvent? RefusalOf(Instance instance, WorkflowEvent action)
    {
        if (action is { Name: not WorkflowNames.Commit, Failure: { } oversized })
        {
            return Failed(oversized);
        }

        if (action.Milliseconds(WorkflowTags.Timeout) is null || action.Milliseconds(WorkflowTags.HeartbeatTimeout) is null)
        {
            return Failed(WorkflowFailure.OfAction($"activity '{action.Name}': a timeout must be a positive number of milliseconds"));
        }

        if (instance.HasFlowControl && FlowClass.CheckTags(action.Tags) is { } invalid)
        {
            return Failed(WorkflowFailure.OfAction($"activity '{action.Name}': {invalid.Message}"));
        }

        return action.Tag(WorkflowTags.TooLate) != "" ? Compensations.Refusal
            : instance.Cancel == CancelStage.Requested && action.Tag(WorkflowTags.Undoes) == "" ? Failed(Cancellation.FailureOf(instance))
            : null;
    }

    /// <summary>An insert costs less, but needs a key that has no row.</summary>
    private void StorePayload(Instance instance, WorkKey key, ReadOnlySpan<byte> action)
    {
        if (instance.HasUniqueTaskNumbers)
        {
            workflows.Store.Insert(WorkflowTables.Payloads, key.Encode(), action);
        }
        else
        {
            workflows.Store.Put(WorkflowTables.Payloads, key.Encode(), action);
        }
    }

    /// <summary>A rewind removes attempts from the history, and so does a repeat. A call that looks new may have had its effect.</summary>
    private WorkItem WithBreakers(WorkItem item, Instance instance, WorkflowEvent action)
    {
        var mayFallBack = action.Tag(WorkflowTags.Fallback) != "" && instance is { Rewinds: 0, IsRepeat: false };
        var isRetry = instance.FailingSince != 0;
        return (mayFallBack || isRetry) && Work.Circuits.Guards(item) ? item with { MayFallBack = mayFallBack, IsRetry = isRetry } : item;
    }

    /// <summary>A retry under the number of a step that was given up takes its place, so that compensations still wait for it.</summary>
    private WorkItem WithEarlierAttempts(WorkItem item) => Work.Find(item.Key) is not { } givenUp ? item : item with
    {
        State = givenUp.State,
        Number = givenUp.Number,
        LateAttempts = givenUp.LateAttempts,
        Scope = givenUp.Scope,
        UndoAtUnixMs = givenUp.UndoAtUnixMs,
    };

    /// <param name="item">Has every attempt that may still run among its late ones.</param>
    /// <param name="result">The result.</param>
    /// <param name="parksRepeat">Whether an operator must see a failure that no code awaits.</param>
    private void Finish(WorkItem item, WorkflowEvent result, bool parksRepeat)
    {
        if (item.IsRepeat && parksRepeat && result.Failure is { } failure)
        {
            var reason = $"the compensation was repeated after a late step, and has failed: {failure.Message}";
            Work.Park(item, reason[..Math.Min(reason.Length, MaxReasonLength)]);
        }
        else if (item is { LateAttempts.Count: > 0 } and ({ Scope: not "" } or { UndoAtUnixMs: > 0 }))
        {
            WorkflowInvariants.CheckResult(Work, item);
            Work.Delay(item, workflows.NowUnixMs + GivenUpForMs, WorkState.GivenUp);
            workflows.Store.Delete(WorkflowTables.Payloads, item.Key.Encode());
            workflows.Inboxes.Respond(item.Key.Id, item.Key.ExecutionId, result with { TaskId = item.Key.TaskId });
        }
        else
        {
            workflows.Inboxes.Resolve(item, result);
            _compensations.ReleaseAfter(item);
        }
    }
}
