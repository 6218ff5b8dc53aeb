using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>Gives the parked items of an instance or an entity new attempts.</summary>
internal sealed record RetryParkedWork(string Id) : WorkflowOperation
{
    /// <summary>Whether an activity, or the first operation of an entity, fails instead. A turn cannot be skipped.</summary>
    public bool Skips { get; init; }

    public override Rejection? Check(RuleContext context) =>
        WorkflowNames.IsEntity(Id) ? WorkflowNames.CheckEntityId(Id) : RequireInstance(context, Id);

    public static void Retry(WorkflowStore workflows, WorkItem item, bool skips)
    {
        var skipped = WorkflowFailure.Permanent(
            WorkflowFailure.SkippedType, $"an operator has skipped it after it was parked: {item.Reason}");
        switch (item)
        {
            case { Cause: WorkCause.FailedCleanup } when !skips:
                break;
            case { Kind: WorkKind.Activity, Name: WorkflowNames.Stuck }:
                workflows.Inboxes.Resolve(item, new(WorkflowEventKind.ActivityCompleted) { Data = skips ? "\"skip\"" : "\"retry\"" });
                break;
            case { Kind: WorkKind.Activity } when skips:
                workflows.Activities.Close(item, Activities.Failed(skipped));
                break;
            case { Kind: WorkKind.Entity } when skips:
                workflows.NewEntityTurn(item).FailFirst(skipped);
                break;
            case { Kind: WorkKind.ScheduledMessage } when skips:
                workflows.Work.Remove(item);
                break;
            case { Kind: WorkKind.ScheduledMessage } or { Kind: WorkKind.Activity, Name: WorkflowNames.Commit }:
                workflows.Work.Delay(item, workflows.NowUnixMs);
                break;
            default:
                workflows.Redelivery.Restart(item);
                break;
        }
    }

    protected override int Change(WorkflowStore workflows)
    {
        var parked = workflows.Work.ItemsOf(Id).FindAll(item => item.State == WorkState.Parked);
        parked.ForEach(item => Retry(workflows, item, Skips));
        return parked.Count;
    }
}

/// <summary>The numbers are stored.</summary>
internal enum WorkAction : byte
{
    /// <summary>A new attempt begins now. One that still runs may report first.</summary>
    Retry,

    /// <summary>The activity fails, and no retry policy repeats it.</summary>
    Fail,

    /// <summary>The activity counts as completed.</summary>
    Skip,
}

/// <summary>An operator's decision on open activities. For an entity, it acts as <see cref="RetryParkedWork"/>.</summary>
internal sealed record ResolveWork(string Id, WorkAction Action) : WorkflowOperation
{
    /// <summary>An activity, a retry's timer, or <see cref="WorkflowEvent.NoTask"/> for a stuck turn. Null: all but timers.</summary>
    public int? TaskId { get; init; }

    /// <summary>The reason of a failure, or the result of a skipped activity.</summary>
    public string? Text { get; init; }

    /// <summary>With the number of a timer: the activity whose next attempt the timer delays. The decision is for that attempt.</summary>
    public string? Activity { get; init; }

    public override Rejection? Check(RuleContext context) => new RetryParkedWork(Id).Check(context)
        ?? (Activity is null ? null : WorkflowNames.CheckName("activity's name", Activity))
        ?? (TaskId is null or WorkflowEvent.NoTask
            || ItemsIn(context.Open<WorkflowStore>(), WorkflowRows.Instance(context.Store, Id)).Count > 0
            ? null
            : new(RejectionReason.NotFound, $"workflow instance '{Id}' has no open activity {TaskId}"));

    protected override int Change(WorkflowStore workflows)
    {
        var instance = workflows.Instances.Find(Id);
        var keys = ItemsIn(workflows, instance).ConvertAll(item => item.Key);
        var result = ResultOf(isMarked: !workflows.Context.Earlier.OmitsSkipMarks);

        // Closing one activity may move another.
        foreach (var item in keys.Select(workflows.Work.Find).OfType<WorkItem>())
        {
            if (item.Kind == WorkKind.Timer)
            {
                var fired = new WorkflowEvent(WorkflowEventKind.TimerFired) { DueUnixMs = item.Number };
                workflows.Inboxes.Resolve(item, Action == WorkAction.Retry ? fired : RetryDecisions.AddTo(fired, Activity!, result));
            }
            else if (Action == WorkAction.Retry || item is not { Kind: WorkKind.Activity, Name: not WorkflowNames.Stuck })
            {
                RetryParkedWork.Retry(workflows, item, skips: Action != WorkAction.Retry);
            }
            else
            {
                workflows.Activities.Close(item, result);
            }
        }

        return keys.Count;
    }

    private WorkflowEvent ResultOf(bool isMarked)
    {
        if (Action != WorkAction.Skip)
        {
            var reason = Text ?? "an operator has failed the activity";
            return Activities.Failed(WorkflowFailure.Permanent(WorkflowFailure.OperatorType, reason));
        }

        var mark = isMarked ? new Dictionary<string, string> { [WorkflowTags.Skipped] = "true" } : null;
        return new(WorkflowEventKind.ActivityCompleted) { Data = Text, Tags = mark };
    }

    /// <summary>One task needs no scan, because a command may name many of a large fan-out.</summary>
    private List<WorkItem> ItemsIn(WorkflowStore workflows, Instance? instance)
    {
        var named = TaskId is { } task && instance is not null ? workflows.Work.Find(new WorkKey(Id, instance.ExecutionId, task)) : null;
        return named is not null && Covers(named, instance) ? [named] : workflows.Work.ItemsOf(Id).FindAll(item => Covers(item, instance));
    }

    private bool Covers(WorkItem item, Instance? instance) => item switch
    {
        { State: WorkState.GivenUp } => false,
        { Kind: WorkKind.Activity } =>
            TaskId is null || (TaskId == item.Key.TaskId && (item.IsRepeat || item.Key.ExecutionId == instance?.ExecutionId)),
        { Kind: WorkKind.Timer } => TaskId == item.Key.TaskId && Activity is not null,
        { Kind: WorkKind.Turn } => TaskId is null or WorkflowEvent.NoTask && Action == WorkAction.Retry
            && (item.IsBlocked || item.State == WorkState.Parked || item.Losses + item.Abandons > 0),
        _ => TaskId is null or WorkflowEvent.NoTask && item.State == WorkState.Parked,
    };
}

/// <summary>Ends an instance and its children after their compensations. See <see cref="Cancellation"/>.</summary>
internal sealed record CancelWorkflow(string Id, string? Reason) : WorkflowOperation, ICommitWrite
{
    /// <summary>Whether it is part of a commit. The instance may then be missing, because a handler has yet to start it.</summary>
    public bool IsInCommit { get; init; }

    public void Describe(RecordWriter effects)
    {
        effects.Octet(8);
        effects.Text(Id);
    }

    public override Rejection? Check(RuleContext context) => IsInCommit ? WorkflowNames.CheckId(Id) : RequireInstance(context, Id);

    protected override int Change(WorkflowStore workflows)
    {
        if (!workflows.IsInStepCommit)
        {
            return new Cancellation(workflows).Request(Id, Reason);
        }

        workflows.CancelsOfSteps.Enqueue(this);
        return 1;
    }
}

/// <summary>Ends the problem of a failed instance, which stays as it is. Only the audit trail keeps the reason.</summary>
internal sealed record DismissFailure(string Id, string? Reason) : WorkflowOperation
{
    public override Rejection? Check(RuleContext context) => RequireInstance(context, Id);

    protected override int Change(WorkflowStore workflows)
    {
        if (workflows.Instances.Find(Id) is not { } instance || !OpenFailures.Remove(workflows.Store, instance))
        {
            return 0;
        }

        workflows.Instances.Announce(Id);
        return 1;
    }
}

/// <summary>One of many changes in a command. It does nothing if the instance has another execution by now, or refuses it.</summary>
internal sealed record GuardedChange(string Id, string ExecutionId, WorkflowOperation Guarded) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows) =>
        WorkflowRows.Instance(workflows.Store, Id)?.ExecutionId == ExecutionId && Guarded.Check(workflows.Context) is null
            ? ((WorkflowOutcome)Guarded.Apply(workflows.Context)).Changed
            : 0;
}
