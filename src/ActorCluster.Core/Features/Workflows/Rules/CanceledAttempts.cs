using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Keeps a canceled instance's cleanup behind the activities that were running. They fail at once, which tells their workers to stop
/// them. But the turn that reads those failures waits until the attempts have ended, for at most <see cref="Compensations.WaitMs"/>.
/// <code>
/// debit begins, cancel, debit ends, turn, refund          debit begins, cancel, (10 s) turn, refund, debit ends, a problem is listed
/// </code>
/// </summary>
internal class CanceledAttempts(WorkflowStore workflows)
{
    private long DeadlineUnixMs => workflows.NowUnixMs + Compensations.WaitMs;

    /// <summary>Marks an activity that is about to fail, if one of its attempts may still run.</summary>
    public virtual WorkItem Await(WorkItem activity) =>
        activity is { UndoAtUnixMs: 0 } and ({ State: WorkState.Leased } or { LateAttempts.Count: > 0 })
            ? activity with { UndoAtUnixMs = DeadlineUnixMs }
            : activity;

    /// <summary>Delays the next turn while a marked activity runs. <see cref="Compensations.ReleaseAfter"/> ends the delay.</summary>
    public virtual void HoldTurn(Instance instance)
    {
        var items = workflows.Work.ItemsOf(instance.Id);
        if (instance.Inbox.Count > 0 && items.Exists(item => item.UndoAtUnixMs > workflows.NowUnixMs))
        {
            workflows.Inboxes.CancelTurn(instance);
            workflows.Work.Delay(Inboxes.TurnOf(instance) with { Cause = WorkCause.AwaitsStep }, DeadlineUnixMs);
        }
    }

    /// <summary>An attempt has succeeded, although the code has got a failure for its activity.</summary>
    public virtual void NoteSuccess(WorkItem activity)
    {
        if (workflows.Instances.Find(activity.Key.Id) is not { Cancel: not CancelStage.None } instance
            || instance.ExecutionId != activity.Key.ExecutionId)
        {
            return;
        }

        LateResults.Add(workflows.Store, instance, LateResults.KeyOfTask(activity.Key.TaskId));
        if (workflows.CancelOutcome.HasProblem(instance))
        {
            return;
        }

        if (activity.UndoAtUnixMs <= workflows.NowUnixMs && HasCleanup(instance, activity))
        {
            workflows.CancelOutcome.ListProblem(instance, $"activity '{activity.Name}' has completed only after the cleanup had begun");
        }
        else
        {
            new UncleanCancels(workflows).AfterEnd(instance, activity.Name);
        }
    }

    /// <summary>Whether the instance or a canceled ancestor has cleanup that does not run again after a late activity.</summary>
    private bool HasCleanup(Instance instance, WorkItem late)
    {
        var found = new CleanupSteps(workflows.Store, instance).ExistBeyond(late.Scope);
        var link = instance.Parent;
        while (!found && link is not null && workflows.Instances.Find(link.Id) is { Cancel: not CancelStage.None } parent
            && parent.ExecutionId == link.ExecutionId)
        {
            found = new CleanupSteps(workflows.Store, parent).ExistBeyond(scope: "");
            link = parent.Parent;
        }

        return found;
    }
}
