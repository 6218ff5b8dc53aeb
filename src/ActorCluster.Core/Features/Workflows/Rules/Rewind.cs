using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Revives a failed instance by a <see cref="RewindPlan"/>. A failed activity loses its action too, so the next replay schedules it again.
/// A failed child is rewound in turn. A tentative plan has no effect until a replay confirms it; otherwise a narrower plan replaces it.
/// </summary>
internal class Rewind(WorkflowStore workflows, string? reason)
{
    private readonly Queue<Instance> _open = [];

    private IStore Store => workflows.Store;

    /// <summary>Why the instance cannot be rewound; null if it can.</summary>
    public virtual string? ObstacleOf(Instance instance) =>
        RewindObstacles.OfState(instance) ?? ObstacleOf(instance, RewindPlan.Of(Store, instance));

    /// <summary>The end of an instance whose first turn after a rewind has failed without a step.</summary>
    public virtual WorkflowEvent EndWithoutProgress(WorkflowEvent end)
    {
        var failure = end.Failure ?? WorkflowFailure.Permanent("Failed", "");
        var message = $"the rewind has changed nothing, because the code fails before it repeats a step: {failure.Type}: {failure.Message}";
        return end with { Failure = failure with { Type = WorkflowFailure.RewindRefusedType, Message = message } };
    }

    /// <summary>Returns how many instances run again.</summary>
    public int Apply(string id)
    {
        if (workflows.Instances.Find(id) is { } root && ObstacleOf(root) is null)
        {
            _open.Enqueue(root);
        }

        return ReviveAll();
    }

    /// <summary>The replay after a tentative rewind fits the history.</summary>
    public void Confirm(Instance instance)
    {
        AwaitAgain(instance, withChildren: true);
        instance.TentativeRewind = RewindReach.None;
        instance.BeforeRewind.Clear(Store);
        ReviveAll();
    }

    /// <summary>The replay after a tentative rewind does not fit: a recorded action depends on one of the removed failures.</summary>
    public void Retreat(Instance instance, string error)
    {
        var reach = instance.TentativeRewind - 1;
        var before = instance.BeforeRewind.Page(Store).Events;
        var end = before.FindLastIndex(each => each.Kind == WorkflowEventKind.Ended);
        var arrivals = instance.Inbox.Take(Store, instance.Inbox.Count).SkipWhile(each => each.Kind != WorkflowEventKind.Rewound).ToList();
        List<WorkflowEvent> unread = [.. before[(end + 1)..], .. arrivals.Skip(1)];
        var tried = new RewindPlan(before[..(end + 1)], unread, instance.TentativeRewind, instance.OpenTasks == 0);
        workflows.Inboxes.CancelTurn(instance);
        instance.TentativeRewind = RewindReach.None;
        instance.BeforeRewind.Clear(Store);
        ReplaceHistory(instance, before[..(end + 1)]);
        unread.ForEach(message => instance.Inbox.Add(Store, message));
        AwaitAgain(instance, withChildren: false);

        var plan = RewindPlan.Of(Store, instance, reach);
        plan = plan.Removed.SetEquals(tried.Removed) ? RewindPlan.Of(Store, instance, RewindReach.None) : plan;
        if (ObstacleOf(instance, plan) is null)
        {
            Revive(instance, plan, arrivals[0].Data);
            ReviveAll();
            return;
        }

        var failure = before[end].Failure ?? WorkflowFailure.Permanent("Failed", "");
        var message = $"the rewind was taken back, because later actions depend on the failure, or the code has changed: {error}";
        ReplaceHistory(instance, before[..end]);
        var refusal = failure with { Type = WorkflowFailure.RewindRefusedType, Message = $"{message}\nThe failure: {failure.Message}" };
        workflows.Lifecycle.Fail(instance, refusal);
    }

    protected virtual string? ObstacleOf(Instance instance, RewindPlan plan) => RewindObstacles.OfPlan(Store, instance, plan);

    /// <summary>The child's own descendants were examined with the instance that the operator has named.</summary>
    protected virtual bool CanRevive(Instance child) => (RewindObstacles.OfState(child) ?? RewindPlan.Of(Store, child).Obstacle) is null;

    /// <summary>Null if the instance runs already, because two actions have named one child.</summary>
    protected virtual RewindPlan? FirstPlanOf(Instance instance) =>
        instance.Status == WorkflowStatus.Failed ? RewindPlan.Of(Store, instance) : null;

    protected virtual NumberedActions AttemptsIn(List<WorkflowEvent> history) => new(history);

    /// <summary>Whether a second action of the history has the same number, and is open.</summary>
    protected virtual bool IsTaken(WorkKey key) => workflows.Work.Find(key) is not null;

    private int ReviveAll()
    {
        var count = 0;
        for (; _open.TryDequeue(out var instance); count++)
        {
            if (FirstPlanOf(instance) is { } plan)
            {
                Revive(instance, plan, reason);
                workflows.Descendants.AfterRewind(instance);
            }
        }

        return count;
    }

    private void Revive(Instance instance, RewindPlan plan, string? why)
    {
        var history = instance.History.Page(Store).Events;
        var unread = instance.Inbox.Take(Store, instance.Inbox.Count);
        instance.TentativeRewind = plan.Reach;
        if (plan.Reach != RewindReach.None)
        {
            unread.RemoveAll(each => each.Kind == WorkflowEventKind.Rewound);
            instance.BeforeRewind.Append(Store, [.. history, .. unread]);
        }

        // A timer whose number changes is set again when the plan is confirmed.
        workflows.Work.ItemsOf(instance.Id)
            .FindAll(item => item.Kind == WorkKind.Timer || item.State == WorkState.GivenUp)
            .FindAll(item => plan.Removed.Contains(item.Key.TaskId) || plan.NumberOf(item.Key.TaskId) != item.Key.TaskId)
            .ForEach(workflows.Work.Remove);
        OpenFailures.Remove(Store, instance);
        instance.Status = WorkflowStatus.Running;
        instance.EndedUnixMs = 0;
        instance.NeedsSlot = instance.HasFlowControl && !instance.HoldsSlot;
        instance.UpdatedUnixMs = workflows.NowUnixMs;
        Store.SetPayload(instance.Id, PayloadSlot.End, null);
        unread.RemoveAll(each => plan.Removed.Contains(each.TaskId));
        foreach (var message in unread.Select(Renumbered).Append(workflows.NewEvent(WorkflowEventKind.Rewound, why)))
        {
            workflows.Inboxes.Deliver(instance, message);
        }

        var numbered = AttemptsIn(history);
        ReplaceHistory(instance, [.. history.Where(IsKept).Select(Renumbered)]);

        bool IsKept(WorkflowEvent item, int place) => item.Kind != WorkflowEventKind.Ended && (!plan.Removed.Contains(item.TaskId)
            || numbered.IsOfEarlierAttempt(item, place)
            || (item.Kind == WorkflowEventKind.ChildStarted
                && (plan.Reach == RewindReach.None ? TryAwaitAgain(instance, item) : RevivableChild(instance, item) is not null)));

        WorkflowEvent Renumbered(WorkflowEvent item) => item with { TaskId = plan.NumberOf(item.TaskId) };
    }

    private void ReplaceHistory(Instance instance, List<WorkflowEvent> events)
    {
        instance.Rewinds++;
        instance.NextTask = 0;
        instance.LastCommitHash = 0;
        instance.History.Clear(Store);
        instance.History.Append(Store, events);
    }

    /// <summary>Gives the history's timers and children that have no result their work items back.</summary>
    private void AwaitAgain(Instance instance, bool withChildren)
    {
        foreach (var action in new NumberedActions(instance.History.Page(Store).Events.Concat(instance.Inbox.Peek(Store))).Open)
        {
            var key = new WorkKey(instance.Id, instance.ExecutionId, action.TaskId);
            if (workflows.Work.Find(key) is not null)
            {
                continue;
            }

            if (action.Kind == WorkflowEventKind.TimerCreated)
            {
                workflows.Work.Delay(new(key, WorkKind.Timer), action.DueUnixMs);
            }
            else if (action.Kind == WorkflowEventKind.ChildStarted && withChildren && !TryAwaitAgain(instance, action))
            {
                var failure = WorkflowFailure.Permanent("NotFound", $"workflow instance '{action.Target}' can no longer be rewound");
                var result = workflows.NewEvent(WorkflowEventKind.ChildFailed) with { TaskId = action.TaskId, Failure = failure };
                workflows.Inboxes.Deliver(instance, result);
            }
        }
    }

    /// <summary>Null if the child must start anew.</summary>
    private Instance? RevivableChild(Instance parent, WorkflowEvent action)
    {
        var child = workflows.Instances.Find(action.Target!);

        // A tentative plan may have renumbered the action.
        var isOwn = child?.Parent is { } link && link.ExecutionId == parent.ExecutionId
            && (link.TaskId == action.TaskId || parent.TentativeRewind != RewindReach.None);
        var isLost = child is { Status: WorkflowStatus.Terminated }
            || (child is { Status: WorkflowStatus.Failed } && !CanRevive(child));
        return isOwn && !isLost ? child : null;
    }

    private bool TryAwaitAgain(Instance parent, WorkflowEvent action)
    {
        var key = new WorkKey(parent.Id, parent.ExecutionId, action.TaskId);
        if (RevivableChild(parent, action) is not { } child || IsTaken(key))
        {
            return false;
        }

        parent.OpenTasks++;
        child.Parent = child.Parent! with { TaskId = action.TaskId };
        workflows.Work.AwaitChild(new WorkItem(key, WorkKind.Child, child.Id));
        if (child.Status == WorkflowStatus.Failed)
        {
            _open.Enqueue(child);
        }
        else if (child.Status == WorkflowStatus.Completed)
        {
            // The child was rewound by itself.
            workflows.Lifecycle.TellParent(child, Store.Payload(child.Id, PayloadSlot.End)!);
        }

        return true;
    }
}
