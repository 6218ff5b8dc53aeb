using ActorCluster.Core;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Timelines;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Steps;
using ActorCluster.Workflows;

namespace ActorCluster.Timelines;

/// <summary>A workflow instance. Its cause is a commit or its parent. Below it are its signals, activities, commits and children.</summary>
internal sealed class WorkflowStep : TimelineStep
{
    private static readonly string[] Changes =
    [
        "workflow.retry", "workflow.fail", "workflow.skip", "workflow.rewind", "workflow.restart", "workflow.cancel", "workflow.terminate",
        "workflow.suspend", "workflow.resume",
    ];

    private readonly TimelineSource _source;
    private readonly LinkedCommit? _start;
    private readonly string? _parentId;
    private readonly bool _hasParent;
    private readonly bool _isEnded;

    private WorkflowStep(TimelineSource source, LinkedWorkflow linked)
        : base(source.WithTrace(ItemOf(linked.Workflow), TraceContext.Parse(linked.Trace?.Parent, null)))
    {
        _source = source;
        _start = linked.Start;
        _parentId = linked.Workflow.ParentId;
        _hasParent = linked.HasParent;
        _isEnded = linked.Workflow.Status.IsEnded();
        Actions = new(Changes, [linked.Workflow.Id], linked.Workflow.CreatedUnixMs);
        if (source.MayWrite(WorkflowPermissions.Of(linked.Workflow.Name)))
        {
            var repairs = RepairsOf(linked.Workflow);
            var noRewind = linked.Workflow.RewindObstacle is { } obstacle ? $"no rewind: the instance {obstacle}" : null;
            Item = Item with { Repairs = repairs.Count > 0 ? repairs : null, Note = Excerpts.Join(Item.Note, noRewind) };
        }
    }

    public override ActionFilter Actions { get; }

    public override string Identity => $"workflow {Item.Id}";

    /// <summary>Null if the instance does not exist, or the caller may not read it.</summary>
    public static async Task<WorkflowStep?> FindAsync(TimelineSource source, string id)
    {
        var depth = WaitDepth.ForList with { HidesOthers = !source.MayRead(WorkflowPermissions.All) };
        var linked = await source.FindAsync<LinkedWorkflow>(new LinkedWorkflowQuery(id, depth));
        return linked is not null && source.MayRead(WorkflowPermissions.Of(linked.Workflow.Name)) ? new WorkflowStep(source, linked) : null;
    }

    /// <summary>Its name is gone, so only a caller who may read all workflows learns of it.</summary>
    public static TimelineStep? Purged(TimelineSource source) =>
        source.MayRead(WorkflowPermissions.All) ? new(new(ItemKind.Workflow, "") { State = "purged" }) : null;

    public override async Task<TimelineStep?> CauseAsync()
    {
        if (_parentId is not null)
        {
            return _hasParent ? await FindAsync(_source, _parentId) : Purged(_source);
        }

        return _start is null ? null : new CommitStep(_source, _start);
    }

    public override async Task<List<TimelineStep>> EffectsAsync()
    {
        if (await _source.FindAsync<WorkflowEffects>(new WorkflowEffectsQuery(Item.Id!, MaxEffects)) is not { } found)
        {
            return [];
        }

        Item = Item with { HasMore = found.HasMore };
        List<TimelineStep> effects =
        [
            .. found.Signals.Select(SignalOf),
            .. found.Activities.Select(ActivityOf),
            .. found.Commits.Select(commit => new CommitStep(_source, commit)),
        ];
        foreach (var id in found.Children)
        {
            if (await FindAsync(_source, id) is { } child)
            {
                effects.Add(child);
            }
        }

        return [.. effects.OrderBy(effect => effect.Item.At)];
    }

    /// <summary>The last attempt at its last activity or wait, which is what has decided its outcome or holds it up.</summary>
    public async Task<TimelineStep?> LastStepAsync() =>
        await _source.FindAsync<WorkflowEffects>(new WorkflowEffectsQuery(Item.Id!, Limit: 1)) is { Activities: [.., var last] }
            ? ActivityOf(last)
            : null;

    private static TimelineItem ItemOf(WorkflowInfo workflow) => new(ItemKind.Workflow, $"{workflow.Name} {workflow.Id}")
    {
        Id = workflow.Id,
        At = TimeOf(workflow.CreatedUnixMs),
        State = workflow.Status.Text(),
        Error = Excerpts.Of(workflow.Failure),
        Note = Excerpts.Join(
            workflow.Waits is [{ Kind: not WaitKind.Failure } wait, ..] ? $"waits for {Excerpts.Of(wait.Text)}" : null,
            workflow.AfterCancel is { } steps ? $"after the cancel: {string.Join("; ", steps.Select(step => Excerpts.Of(step)))}" : null),
    };

    private static List<TimelineRepair> RepairsOf(WorkflowInfo workflow)
    {
        // A parent may have handled its child's failure, for example by declining the order. Its own rewind includes the child.
        var offersRewind = workflow is { Status: WorkflowStatus.Failed, ParentId: null, RewindObstacle: null };
        List<TimelineRepair> repairs = offersRewind ? [new(RepairAction.Rewind)] : [];
        if (workflow.Waits is not [var wait, ..] || wait is { Problem: null, Kind: not WaitKind.Retry })
        {
            return repairs;
        }

        if (RetryOf(wait, isOnlyWait: workflow.WaitCount == 1) is { } retry)
        {
            repairs.Add(retry);
        }

        if (!workflow.Status.IsEnded() && !workflow.IsCanceling)
        {
            repairs.Add(new(RepairAction.Cancel));
        }

        return repairs;
    }

    /// <summary>
    /// Each attempt of a retry policy has a new task, which may begin while the operator decides. The activity's name stays, but would
    /// also select the other calls of that activity.
    /// </summary>
    private static TimelineRepair? RetryOf(Wait wait, bool isOnlyWait) => wait switch
    {
        { Problem: WaitProblem.Unserved or WaitProblem.Stalled } or { Kind: WaitKind.Cleanup } or { Target: not null } => null,
        { Problem: WaitProblem.Parked or WaitProblem.Mismatch } => new(RepairAction.Retry),
        { TaskId: not null, Activity: { } activity } when isOnlyWait => new(RepairAction.Retry) { Activity = activity },
        { TaskId: { } task } => new(RepairAction.Retry) { Task = task },
        _ => null,
    };

    private TimelineStep ActivityOf(ActivityAttempt each)
    {
        var (step, (call, result)) = (each.Step, each.Attempt);
        var outcome = each.IsLast ? step.OutcomeIn(_isEnded) : StepOutcome.Failed;
        return new(new(step.Kind == StepKind.Activity ? ItemKind.Activity : ItemKind.Step, Excerpts.Of(step.Name))
        {
            At = TimeOf(call.AtUnixMs),
            State = Words.Of(outcome != StepOutcome.Retrying ? outcome : result is null ? StepOutcome.Waiting : StepOutcome.Failed),
            Note = each.Number > 1 ? $"attempt {each.Number}" : null,
            Data = each.IsLast && StepValues.ResultOf(step) is { } data ? Excerpts.Of(data) : null,
            Error = StepValues.ErrorOf(result) is { } error ? Excerpts.Of(error) : null,
        });
    }

    private TimelineStep SignalOf(LinkedCommit commit)
    {
        var raised = commit.Parts.OfType<InstancePart>().Where(part => part.Role == InstanceRole.Signaled && part.Id == Item.Id);
        var names = Excerpts.Of(string.Join(", ", raised.Select(part => part.SignalName)));
        var cause = commit.Parts.OfType<HandledPart>().FirstOrDefault(part => _source.MayReadTopic(part.Topic));
        var title = cause is null ? names : $"{names} from {cause.Topic} #{cause.Offset}";
        return new(new(ItemKind.Signal, title) { At = TimeOf(commit.AtUnixMs), Topic = cause?.Topic, Offset = cause?.Offset });
    }
}
