using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Revives a failed instance. It removes the failures that follow the last action, because no recorded action can depend on them. A
/// failed activity also loses its action, so the next replay schedules it again. A failed child is rewound in turn.
/// <code>
/// schedule 0, fail 0, timer 1, fired 1, schedule 2, fail 2, end   →   schedule 0, fail 0, timer 1, fired 1
/// </code>
/// </summary>
internal sealed class Rewind(WorkflowStore workflows, string? reason)
{
    private readonly Queue<Instance> _open = [];

    /// <summary>Why the instance cannot be rewound; null if it can.</summary>
    public static string? Obstacle(Instance instance) =>
        instance.Status != WorkflowStatus.Failed ? $"is {instance.Status.Text()}: only a failed instance can be rewound"
        : instance.Locks.Count > 0 ? "has failed in a critical section, whose locks are released: it cannot be rewound"
        : null;

    /// <summary>Returns how many instances run again.</summary>
    public int Apply(string id)
    {
        if (workflows.Instances.Find(id) is { } root && Obstacle(root) is null)
        {
            _open.Enqueue(root);
        }

        var count = 0;
        for (; _open.TryDequeue(out var instance); count++)
        {
            Revive(instance);
        }

        return count;
    }

    private static bool IsFailure(WorkflowEvent item) => item.Kind is WorkflowEventKind.ActivityFailed or WorkflowEventKind.ChildFailed;

    /// <summary>
    /// The events after the last action. A timer without a delay does not count as one, and is removed like a failure: a retry policy of
    /// the .NET SDK sets such a timer after its last attempt.
    /// </summary>
    private static IEnumerable<WorkflowEvent> Tail(List<WorkflowEvent> history)
    {
        var (turnUnixMs, last) = (0L, -1);
        foreach (var (place, item) in history.Index())
        {
            turnUnixMs = item.Kind == WorkflowEventKind.TurnStarted ? item.AtUnixMs : turnUnixMs;
            last = item.IsAction && !(item.Kind == WorkflowEventKind.TimerCreated && item.DueUnixMs <= turnUnixMs) ? place : last;
        }

        return history.Skip(last + 1);
    }

    private void Revive(Instance instance)
    {
        var store = workflows.Store;
        var history = instance.History.Page(store).Events;
        var unread = instance.Inbox.Take(store, instance.Inbox.Count);
        HashSet<int> failed = [.. Tail(history).Concat(unread).Where(each => IsFailure(each) || each.IsAction).Select(each => each.TaskId)];
        workflows.Work.ItemsOf(instance.Id).FindAll(item => item.Kind == WorkKind.Timer && failed.Contains(item.Key.TaskId))
            .ForEach(workflows.Work.Remove);
        (instance.Status, instance.EndedUnixMs, instance.UpdatedUnixMs) = (WorkflowStatus.Running, 0, workflows.NowUnixMs);
        instance.Rewinds++;
        store.SetPayload(instance.Id, PayloadSlot.End, null);
        unread.RemoveAll(each => failed.Contains(each.TaskId));
        foreach (var message in unread.Append(workflows.NewEvent(WorkflowEventKind.Rewound, reason)))
        {
            workflows.Inboxes.Deliver(instance, message);
        }

        List<WorkflowEvent> kept = [];
        foreach (var item in history.Where(each => each.Kind != WorkflowEventKind.Ended))
        {
            if (!failed.Contains(item.TaskId) || (item.Kind == WorkflowEventKind.ChildStarted && TryAwaitAgain(instance, item)))
            {
                kept.Add(item);
            }
        }

        instance.History.Clear(store);
        instance.History.Append(store, kept);
    }

    /// <summary>Returns false if the child must start anew.</summary>
    private bool TryAwaitAgain(Instance parent, WorkflowEvent action)
    {
        var child = workflows.Instances.Find(action.Target!);
        var isOwn = child?.Parent is { } link && link.ExecutionId == parent.ExecutionId && link.TaskId == action.TaskId;
        if (!isOwn || child!.Status == WorkflowStatus.Terminated || (child.Status == WorkflowStatus.Failed && Obstacle(child) is not null))
        {
            return false;
        }

        parent.OpenTasks++;
        workflows.Work.AwaitChild(new WorkItem(new(parent.Id, parent.ExecutionId, action.TaskId), WorkKind.Child, child.Id));
        if (child.Status == WorkflowStatus.Failed)
        {
            _open.Enqueue(child);
        }
        else if (child.Status == WorkflowStatus.Completed)
        {
            // The child was rewound by itself.
            workflows.Lifecycle.TellParent(child, workflows.Store.Payload(child.Id, PayloadSlot.End)!);
        }

        return true;
    }
}
