using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Ends an instance after its code has cleaned up. The code gets <see cref="WorkflowNames.Canceling"/>, its activities fail, and its
/// children are canceled. The protocol cannot fail a timer or a wait for an event, so the code then gets
/// <see cref="WorkflowNames.Cancel"/>. The instance is terminated when it fails, or when it has finished all that it began in reaction.
/// </summary>
internal sealed class Cancellation(WorkflowStore workflows)
{
    /// <summary>The reason stands in the row that every event rewrites.</summary>
    private const int MaxReasonLength = 1000;

    private readonly Queue<(string Id, string? Reason)> _requests = [];

    public static bool IsEvent(WorkflowEvent item) => item is { Kind: WorkflowEventKind.EventRaised, Name: WorkflowNames.Cancel };

    public static bool IsEarlierNotice(WorkflowEvent item) => IsNotice(item) && item.Version is null;

    public static WorkflowFailure FailureOf(Instance instance) =>
        WorkflowFailure.Canceled($"workflow instance '{instance.Id}' was canceled" + (instance.CancelReason is { } why ? $": {why}" : ""));

    /// <summary>The end of a canceled instance. It also names the code's failure, which may be that of a compensation.</summary>
    public static WorkflowEvent EndOf(Instance instance, WorkflowFailure? ofCode = null)
    {
        var failure = FailureOf(instance);
        return new(WorkflowEventKind.Ended)
        {
            Status = WorkflowStatus.Terminated,
            Failure = ofCode is null ? failure : failure with { StackTrace = $"{ofCode.Type}: {ofCode.Message}\n{ofCode.StackTrace}" },
        };
    }

    /// <summary>How many of its unread messages the next turn of a canceled instance takes.</summary>
    public static int CountForTurn(Instance instance, List<WorkflowEvent> unread) => instance.Cancel switch
    {
        // Steps that follow earlier events are refused, and cleanup is not. So they must not share a turn.
        CancelStage.Requested when instance.GetsCancelNotice && unread.FindIndex(IsNotice) is > 0 and var notice => notice,

        // The code reacts to the cancellation before a later event or timer can carry it on.
        CancelStage.Raised when unread.FindIndex(IsEvent) is >= 0 and var raised => raised + 1,
        _ => unread.Count,
    };

    /// <summary>Returns how many instances it has reached.</summary>
    public int Request(string id, string? reason)
    {
        _requests.Enqueue((id, reason?[..Math.Min(reason.Length, MaxReasonLength)]));
        return PassRequests();
    }

    /// <summary>Goes on after a turn that has not ended the instance.</summary>
    public void AfterTurn(Instance instance, List<WorkflowEvent> actions)
    {
        var hasBegunWork = actions.Exists(each => each.Kind is WorkflowEventKind.ActivityScheduled or WorkflowEventKind.ChildStarted);
        switch (instance.Cancel)
        {
            case CancelStage.Requested when HasReadEarlierEvents(instance) || (hasBegunWork && !instance.GetsCancelNotice):
                Interrupt(instance);
                PassRequests();
                break;
            case CancelStage.Interrupted:
                RaiseAfterChildren(instance);
                break;
            case CancelStage.Raised when !IsCleaningUp(instance) && !workflows.CancelOutcome.AsksForEnd(instance, actions):
                workflows.CancelOutcome.End(instance, ofCode: null);
                break;
        }
    }

    /// <summary>The event precedes the last child's failure. Code that catches that failure would otherwise start its next child.</summary>
    public void BeforeFailureOf(WorkItem child)
    {
        if (workflows.Instances.Find(child.Key.Id) is { Cancel: CancelStage.Interrupted, OpenTasks: 1 } parent)
        {
            Raise(parent);
        }
    }

    private static bool IsNotice(WorkflowEvent item) => item is { Kind: WorkflowEventKind.EventRaised, Name: WorkflowNames.Canceling };

    private static bool IsCancelableChild(WorkItem item) => item is { Kind: WorkKind.Child, Undoes: "" };

    private bool HasReadEarlierEvents(Instance instance) =>
        instance.Inbox.Count == 0 || (instance.GetsCancelNotice && IsNotice(instance.Inbox.Peek(workflows.Store).First()));

    private int PassRequests()
    {
        var count = 0;
        while (_requests.TryDequeue(out var request))
        {
            if (workflows.Instances.Find(request.Id) is not { Cancel: CancelStage.None } instance || instance.Status.IsEnded())
            {
                continue;
            }

            count++;
            instance.Cancel = CancelStage.Requested;
            instance.CancelReason = request.Reason;
            instance.UpdatedUnixMs = workflows.NowUnixMs;
            workflows.Instances.Announce(instance.Id);
            workflows.Lifecycle.SetSuspended(instance.Id, isSuspended: false, request.Reason);
            if (!instance.HasHadTurn)
            {
                workflows.Lifecycle.Stop(instance, EndOf(instance));
                continue;
            }

            new UncleanCancels(workflows).NoteUnread(instance);
            if (instance.GetsCancelNotice)
            {
                var notice = workflows.NewEvent(WorkflowEventKind.EventRaised) with { Name = WorkflowNames.Canceling };
                workflows.Inboxes.Deliver(instance, notice with { Version = workflows.CancelOutcome.NoticeVersion });
            }

            if (HasReadEarlierEvents(instance))
            {
                Interrupt(instance);
            }
        }

        return count;
    }

    /// <summary>Compensations that have begun go on.</summary>
    private void Interrupt(Instance instance)
    {
        instance.Cancel = CancelStage.Interrupted;
        instance.FirstTaskAfterCancel = ChangedCode.NextTaskOf(instance, workflows.Store);
        foreach (var item in OpenItemsOf(instance))
        {
            var staysParked = item.Name == WorkflowNames.Stuck && instance.Earlier.KeepsParkedStepsAtCancel;
            if (item is { Kind: WorkKind.Activity, Undoes: "" } && !staysParked)
            {
                workflows.Activities.Close(workflows.CanceledAttempts.Await(item), Activities.Failed(FailureOf(instance)));
            }
            else if (item is { Kind: WorkKind.Wait, Undoes: "" })
            {
                workflows.Inboxes.Resolve(item, Activities.Failed(FailureOf(instance)));
            }
            else if (IsCancelableChild(item))
            {
                _requests.Enqueue((item.Name, instance.CancelReason));
            }
        }

        RaiseAfterChildren(instance);
        workflows.CanceledAttempts.HoldTurn(instance);
    }

    /// <summary>So a parent compensates after its children.</summary>
    private void RaiseAfterChildren(Instance instance)
    {
        if (!OpenItemsOf(instance).Exists(item => IsCancelableChild(item) && item.Key.TaskId < instance.FirstTaskAfterCancel))
        {
            Raise(instance);
        }
    }

    private void Raise(Instance instance)
    {
        instance.Cancel = CancelStage.Raised;
        workflows.Inboxes.Raise(instance.Id, WorkflowNames.Cancel, data: null);
    }

    private bool IsCleaningUp(Instance instance)
    {
        var open = OpenItemsOf(instance);
        if (open.Exists(item => item.Kind != WorkKind.Timer))
        {
            return true;
        }

        // Steps that a scope has left behind may have set timers until its compensations ended.
        var history = instance.History.Page(workflows.Store).Events;
        var compensated = history.FindLast(each => each is { Kind: WorkflowEventKind.EventSent, Name: WorkflowNames.Compensated });
        var first = Math.Max(instance.FirstTaskAfterCancel, compensated?.TaskId ?? 0);
        HashSet<string?> answered = [.. history.Where(each => !each.IsAction).Select(each => each.RequestId)];
        var awaitsEntity = history.Exists(each => each.Kind is WorkflowEventKind.EntityCalled or WorkflowEventKind.LockRequested
            && each.TaskId >= first && !answered.Contains(each.RequestId));
        return awaitsEntity || open.Exists(timer => timer.Key.TaskId >= first) || instance.Inbox.Peek(workflows.Store).Any(IsAwaited)
            || CountOf(WorkflowNames.Compensating) > CountOf(WorkflowNames.Compensated);

        bool IsAwaited(WorkflowEvent message) => message.Kind switch
        {
            WorkflowEventKind.EventRaised => IsEvent(message),
            WorkflowEventKind.TimerFired => message.TaskId >= first,
            _ => true,
        };

        int CountOf(string name) => history.Count(each => each.Kind == WorkflowEventKind.EventSent && each.Name == name);
    }

    /// <summary>The activities, timers and children that the code may be awaiting.</summary>
    private List<WorkItem> OpenItemsOf(Instance instance) => workflows.Work.ItemsOf(instance.Id)
        .FindAll(item => item.Key.ExecutionId == instance.ExecutionId && item.State != WorkState.GivenUp);
}
