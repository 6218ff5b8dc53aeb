using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Keeps a compensation behind the steps of its scope, as <see cref="WorkflowTags"/> name them. A step that no worker holds is canceled.
/// One that runs is awaited for a short time, because it may hang. If it reports later, the compensation runs again.
/// <code>
/// charge begins, times out, ends, refund          charge begins, times out, (10 s) refund, charge ends, refund
/// </code>
/// </summary>
internal sealed class Compensations(WorkflowStore workflows)
{
    public const long WaitMs = 10_000;

    public static WorkflowEvent Refusal { get; } = Activities.Failed(WorkflowFailure.Canceled("its scope is being compensated"));

    private Dispatcher Work => workflows.Work;

    /// <summary>Returns until when a new activity must wait; null if it need not.</summary>
    /// <param name="activity">The activity.</param>
    /// <param name="holds">See <see cref="TurnState.Holds"/>.</param>
    public long? Hold(WorkItem activity, Dictionary<string, long?> holds)
    {
        if (activity.Undoes != "" && !holds.ContainsKey(activity.Undoes))
        {
            holds[activity.Undoes] = AwaitSteps(activity);
        }

        var untilUnixMs = holds.GetValueOrDefault(activity.Undoes);
        if (activity.Scope != "")
        {
            holds.Clear();
        }

        return untilUnixMs;
    }

    /// <summary>A step has been removed. The compensations and the turn that waited only for it are due now.</summary>
    public void ReleaseAfter(WorkItem step)
    {
        if (step.UndoAtUnixMs == 0)
        {
            return;
        }

        var items = Work.ItemsOf(step.Key.Id);
        var awaited = items.FindAll(each => each.UndoAtUnixMs > workflows.NowUnixMs);
        foreach (var held in items.Where(each => each is { State: WorkState.Delayed, Cause: WorkCause.AwaitsStep }))
        {
            if (!awaited.Exists(each => held.Kind == WorkKind.Turn || IsStepOf(held, each)))
            {
                Work.Delay(held, workflows.NowUnixMs);
            }
        }
    }

    /// <summary>An attempt of a step has ended. The activities that have compensated the step so far run again.</summary>
    public void RepeatAfter(WorkItem step)
    {
        if (step.Scope == "" || step.UndoAtUnixMs == 0 || step.UndoAtUnixMs > workflows.NowUnixMs
            || workflows.Instances.Find(step.Key.Id) is not { } instance || instance.ExecutionId != step.Key.ExecutionId)
        {
            return;
        }

        var history = instance.History.Page(workflows.Store).Events;
        HashSet<int> failed = [.. history.Where(each => each.Kind == WorkflowEventKind.ActivityFailed).Select(each => each.TaskId)];
        foreach (var action in history.Where(IsForWorker))
        {
            var first = workflows.Activities.ItemOf(instance, action);
            if (IsStepOf(first, step) && !failed.Contains(action.TaskId) && !IsYetToRun(first.Key))
            {
                Repeat(first, action);
            }
        }
    }

    private bool IsForWorker(WorkflowEvent item) =>
        item is { Kind: WorkflowEventKind.ActivityScheduled, Name: not (WorkflowNames.Commit or WorkflowNames.Stuck) }
        && (workflows.Context.Earlier.KnowsNoStateWaits || StateWaits.StreamOf(item) is null);

    private static bool IsStepOf(WorkItem compensation, WorkItem step) =>
        step.Key.ExecutionId == compensation.Key.ExecutionId && WorkflowTags.IsWithin(step.Scope, compensation.Undoes);

    private long? AwaitSteps(WorkItem compensation)
    {
        foreach (var idle in StepsOf(compensation).FindAll(step => step.State is not (WorkState.Leased or WorkState.GivenUp)))
        {
            // Closing one step may move another, which compensates an inner scope.
            workflows.Activities.Close(Work.Find(idle.Key)!, Refusal);
        }

        var untilUnixMs = 0L;
        foreach (var step in StepsOf(compensation))
        {
            var fromUnixMs = step.State == WorkState.GivenUp ? step.SinceUnixMs : workflows.NowUnixMs;
            var undoAtUnixMs = step.UndoAtUnixMs > 0 ? step.UndoAtUnixMs : fromUnixMs + WaitMs;
            Work.Update(step with { UndoAtUnixMs = undoAtUnixMs });
            untilUnixMs = Math.Max(untilUnixMs, Math.Min(undoAtUnixMs, workflows.NowUnixMs + WaitMs));
        }

        return untilUnixMs > workflows.NowUnixMs ? untilUnixMs : null;
    }

    private List<WorkItem> StepsOf(WorkItem compensation) =>
        Work.ItemsOf(compensation.Key.Id).FindAll(step => IsStepOf(compensation, step));

    private bool IsYetToRun(WorkKey key) => Work.Find(key) is { State: not (WorkState.Leased or WorkState.GivenUp) };

    /// <summary>A repeat has an execution ID of its own, so its result goes nowhere. One that has not begun serves several steps.</summary>
    private void Repeat(WorkItem first, WorkflowEvent action)
    {
        for (var round = 1; ; round++)
        {
            var key = first.Key with { ExecutionId = $"{first.Key.ExecutionId}-{round}" };
            if (IsYetToRun(key))
            {
                return;
            }

            if (Work.Find(key) is null)
            {
                workflows.Store.Put(WorkflowTables.Payloads, key.Encode(), EventCoding.Encode(action).Span);
                Work.Offer(first with { Key = key, Scope = "", IsRepeat = true });
                return;
            }
        }
    }
}
