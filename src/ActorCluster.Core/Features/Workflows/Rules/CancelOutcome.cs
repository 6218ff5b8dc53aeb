using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>Ends a canceled instance. A failed cleanup stays parked with its error, so that lists, status and metrics show it.</summary>
internal class CancelOutcome(WorkflowStore workflows)
{
    private const int MaxReasonLength = 2000;

    /// <summary>Marks a cancel after which the code runs as written. An operator who canceled earlier has expected only cleanup.</summary>
    public virtual string? NoticeVersion => "2";

    /// <param name="instance">The instance.</param>
    /// <param name="ofCode">The end that its code has asked for; null if the code waits for nothing that can end.</param>
    public void End(Instance instance, WorkflowEvent? ofCode)
    {
        var dropped = workflows.Context.Earlier.OverlooksDroppedSignals ? null : DroppedSignals.Among(ofCode?.Tags);
        var end = ofCode is { Kind: WorkflowEventKind.Ended, Status: not WorkflowStatus.Failed }
            ? ofCode
            : Cancellation.EndOf(instance, ofCode?.Failure) with { Tags = dropped };
        if (ErrorOf(instance, ofCode?.Failure) is { } error)
        {
            var problem = $"the cleanup has failed: {error}";
            ListProblem(instance, problem);
            if (end.Failure is { } canceled)
            {
                end = end with { Failure = canceled with { Message = $"{canceled.Message}; {problem}" } };
            }
        }

        new UncleanCancels(workflows).BeforeEnd(instance);
        workflows.Lifecycle.End(instance, end);
    }

    /// <summary>
    /// The .NET SDK reports no end while the pause of an interrupted retry is open. So when the code has ended, the timers that it has
    /// left fire at once, and one more turn brings its result or exception. Returns false if no such turn follows.
    /// </summary>
    public virtual bool AsksForEnd(Instance instance, List<WorkflowEvent> actions)
    {
        var hasCodeEnded = actions.Exists(each => each is { Kind: WorkflowEventKind.EventSent, Name: WorkflowNames.Compensated })
            && new CleanupSteps(workflows.Store, instance).IsMarked;
        if (!hasCodeEnded)
        {
            return false;
        }

        foreach (var timer in workflows.Work.ItemsOf(instance.Id).FindAll(item => item.Kind == WorkKind.Timer))
        {
            workflows.Inboxes.Resolve(timer, new(WorkflowEventKind.TimerFired) { DueUnixMs = timer.Number });
        }

        return instance.Inbox.Count > 0;
    }

    public bool HasProblem(Instance instance) => workflows.Work.Find(KeyOf(instance)) is not null;

    public void ListProblem(Instance instance, string problem)
    {
        var item = workflows.Work.Find(KeyOf(instance))
            ?? new(KeyOf(instance), WorkKind.Activity, WorkflowNames.Stuck) { Cause = WorkCause.FailedCleanup };
        workflows.Work.Park(item, WaitText.Cut(item.Reason == "" ? problem : $"{item.Reason}; {problem}", MaxReasonLength));
    }

    /// <summary>A failed step counts even if the code has caught it: <c>Task.WhenAll</c> hides it behind another branch's cancel.</summary>
    protected virtual string? ErrorOf(Instance instance, WorkflowFailure? ofCode)
    {
        var steps = new CleanupSteps(workflows.Store, instance);
        var hasThrown = steps.IsMarked && ofCode is { Type: not WorkflowNames.CanceledException };
        return steps.FirstFailure ?? (hasThrown ? $"the code has thrown {WaitText.Error(ofCode)}" : null);
    }

    /// <summary>With an execution ID of its own, the operator's decision goes nowhere.</summary>
    private static WorkKey KeyOf(Instance instance) => new(instance.Id, $"{instance.ExecutionId}-cleanup", TaskId: 0);
}
