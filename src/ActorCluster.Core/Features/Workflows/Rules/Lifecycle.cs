using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>Starts, ends and removes instances. Trees of instances are walked with queues, because users decide their depth.</summary>
internal class Lifecycle(WorkflowStore workflows)
{
    /// <summary>Returns false if an instance with this ID exists and may not be replaced.</summary>
    public bool Start(
        string id, WorkflowEvent start, string hub, WorkflowStatuses replaces = WorkflowStatuses.Ended, bool prefersCurrentVersion = false)
    {
        var isRepeat = false;
        var earlier = workflows.Instances.Find(id);
        if (earlier is not null)
        {
            if (!replaces.Has(earlier.Status))
            {
                return false;
            }

            Terminate(id, output: null, isRecursive: !earlier.Status.IsEnded());
            isRepeat = !workflows.Context.Earlier.ForgetsReplacedInstances && earlier.Name == start.Name
                && workflows.Store.Payload(id, PayloadSlot.Start)!.Data == start.Data;
            Delete(earlier, isRepeat);
        }

        var instance = new Instance(id, start.Name!)
        {
            CreatedUnixMs = workflows.NowUnixMs,
            StartAtUnixMs = start.DueUnixMs,
            Parent = start.Sender,
            Hub = hub,
            IsRepeat = isRepeat,
        };
        workflows.Instances.Add(instance);
        instance.TakesCurrentVersion = instance.FollowsWorkersVersions && (prefersCurrentVersion || string.IsNullOrEmpty(start.Version));
        if (instance.HasFlowControl)
        {
            var inherited = start.Sender is { } parent ? workflows.Instances.Find(parent.Id)!.Flow : FlowClass.Default;
            instance.Flow = FlowClass.Of(start, workflows.Work.Limits.Find(WorkKind.Turn, instance.Name), inherited);
            instance.NeedsSlot = true;
        }

        BeginExecution(instance, earlier, start);
        return true;
    }

    /// <summary>Activities of the old execution still run, but their results are dropped. External events pass to the new one.</summary>
    /// <param name="instance">The instance.</param>
    /// <param name="action">Its continue-as-new.</param>
    /// <param name="handedBack">The events that the code has not read.</param>
    /// <param name="worker">The worker of the last turn.</param>
    public void Continue(Instance instance, WorkflowEvent action, List<WorkflowEvent> handedBack, Worker worker)
    {
        var unread = instance.Inbox.Take(workflows.Store, instance.Inbox.Count).FindAll(each => each.Kind == WorkflowEventKind.EventRaised);
        var carried = InOrderOfArrival(instance, handedBack, unread);
        var start = workflows.Store.Payload(instance.Id, PayloadSlot.Start)!;
        ChildFailures.List(workflows, instance);
        ReleaseLocks(instance);
        RemoveWaits(instance);
        workflows.Inboxes.CancelTurn(instance);
        instance.History.Clear(workflows.Store);
        CommitLinks.ForgetExecution(workflows.Store, instance.Id);
        workflows.Instances.Announce(instance.Id);
        workflows.Index.Remove(instance);
        instance.TakesCurrentVersion = string.IsNullOrEmpty(action.Version) && CurrentVersion.FollowsContinue(workflows, instance, worker);
        BeginExecution(instance, previous: instance, start with
        {
            Data = action.Data,
            Version = action.Version is null or "" ? start.Version : action.Version,
            Tags = action.Tags ?? start.Tags,
            DueUnixMs = 0,
        });
        foreach (var raised in carried)
        {
            workflows.Inboxes.Raise(instance.Id, raised.Name, raised.Data);
        }
    }

    /// <summary>Activities that the code has not awaited still run. A failed instance keeps its inbox and waits, for a rewind.</summary>
    public void End(Instance instance, WorkflowEvent end)
    {
        var (store, now) = (workflows.Store, workflows.NowUnixMs);
        end = DroppedSignals.AddUnread(workflows, instance, end) with { AtUnixMs = now, TaskId = WorkflowEvent.NoTask };
        (instance.Status, instance.EndedUnixMs, instance.UpdatedUnixMs) = (end.Status, now, now);
        instance.History.Append(store, [end]);
        store.SetPayload(instance.Id, PayloadSlot.End, end);
        workflows.Inboxes.CancelTurn(instance);
        workflows.Descendants.AfterEnd(instance);
        instance.TentativeRewind = RewindReach.None;
        instance.BeforeRewind.Clear(store);
        ReleaseLocks(instance);
        if (instance.HoldsSlot)
        {
            instance.HoldsSlot = false;
            workflows.Work.Limits.Release(WorkKind.Turn, instance.Name, instance.Flow.Key);
        }

        if (end.Status == WorkflowStatus.Completed)
        {
            ChildFailures.List(workflows, instance);
        }

        if (end.Status != WorkflowStatus.Failed)
        {
            instance.Inbox.Clear(store);
            RemoveWaits(instance);
        }

        if (end.Status == WorkflowStatus.Failed && NeedsOperator(instance, end))
        {
            OpenFailures.Add(store, instance);
        }

        TellParent(instance, end);
    }

    public void Fail(Instance instance, WorkflowFailure failure) =>
        End(instance, new(WorkflowEventKind.Ended) { Status = WorkflowStatus.Failed, Failure = failure });

    public void TellParent(Instance child, WorkflowEvent end)
    {
        if (WaitFor(child) is not { } wait)
        {
            return;
        }

        if (end.Status != WorkflowStatus.Completed)
        {
            new Cancellation(workflows).BeforeFailureOf(wait);
        }

        var failure = end.Failure ?? WorkflowFailure.Permanent(end.Status.ToString(), $"workflow instance '{child.Id}' {Outcome(end)}");
        workflows.Inboxes.Resolve(wait, end.Status == WorkflowStatus.Completed
            ? new(WorkflowEventKind.ChildCompleted) { Data = end.Data }
            : new(WorkflowEventKind.ChildFailed) { Failure = failure });

        static string Outcome(WorkflowEvent end) => end.Status == WorkflowStatus.Failed ? "has failed" : "was terminated";
    }

    /// <summary>Needs no worker. Activities that have not begun never run. Returns how many instances have ended.</summary>
    public int Terminate(string id, string? output, bool isRecursive)
    {
        var open = new Queue<string>([id]);
        HashSet<string> seen = [];
        var count = 0;
        while (open.TryDequeue(out var next))
        {
            if (!seen.Add(next) || workflows.Instances.Find(next) is not { } instance)
            {
                continue;
            }

            var isRunning = !instance.Status.IsEnded();
            var awaited = isRecursive && isRunning ? workflows.Work.ItemsOf(next).FindAll(item => item.Kind == WorkKind.Child) : [];
            var others = isRecursive ? workflows.Descendants.Below(instance) : [];
            foreach (var descendant in awaited.Select(item => item.Name).Concat(others))
            {
                open.Enqueue(descendant);
            }

            if (isRunning)
            {
                Stop(instance, new(WorkflowEventKind.Ended) { Status = WorkflowStatus.Terminated, Data = output });
                count++;
            }
        }

        return count;
    }

    /// <summary>Ends one instance without its code, and removes all its work.</summary>
    public void Stop(Instance instance, WorkflowEvent end)
    {
        workflows.Work.ItemsOf(instance.Id).ForEach(workflows.Work.Remove);
        var unreadStart = instance.Inbox.Peek(workflows.Store).Take(1).Where(each => each.Kind == WorkflowEventKind.Started);
        instance.History.Append(workflows.Store, [.. unreadStart, workflows.NewEvent(WorkflowEventKind.Terminated, end.Data)]);
        End(instance, end);
    }

    public bool SetSuspended(string id, bool isSuspended, string? reason)
    {
        var instance = workflows.Instances.Find(id);
        if (instance is null || instance.Status.IsEnded() || isSuspended == (instance.Status == WorkflowStatus.Suspended))
        {
            return false;
        }

        var kind = isSuspended ? WorkflowEventKind.Suspended : WorkflowEventKind.Resumed;
        instance.History.Append(workflows.Store, [workflows.NewEvent(kind, reason)]);
        instance.Status = isSuspended ? WorkflowStatus.Suspended : instance.HasHadTurn ? WorkflowStatus.Running : WorkflowStatus.Pending;
        (instance.UpdatedUnixMs, instance.HasUrgentEvents) = (workflows.NowUnixMs, true);
        workflows.Inboxes.CancelTurn(instance);
        workflows.Inboxes.Wake(instance);
        return true;
    }

    /// <summary>Leaves out instances that have not ended. Returns how many it has removed.</summary>
    public int Purge(string id, bool isRecursive)
    {
        var (open, count) = (new Queue<(string Id, string? Parent)>([(id, null)]), 0);
        while (open.TryDequeue(out var next))
        {
            var instance = workflows.Instances.Find(next.Id);
            if (instance is null || !instance.Status.IsEnded() || (next.Parent is not null && instance.Parent?.Id != next.Parent))
            {
                continue;
            }

            var history = isRecursive ? instance.History.Page(workflows.Store).Events : [];
            foreach (var child in history.Where(each => each.Kind == WorkflowEventKind.ChildStarted))
            {
                open.Enqueue((child.Target!, instance.Id));
            }

            Delete(instance);
            CommitIds.NotePurge(workflows.Store, instance.Id);
            count++;
        }

        return count;
    }

    protected virtual List<WorkflowEvent> InOrderOfArrival(Instance instance, List<WorkflowEvent> handedBack, List<WorkflowEvent> unread)
    {
        if (handedBack.Count + unread.Count <= 1)
        {
            return [.. handedBack, .. unread];
        }

        var events = new CarriedEvents(instance.Id, instance.History.Page(workflows.Store).Events);
        return events.InOrder([.. handedBack.OrderBy(each => each.Kind == WorkflowEventKind.CarriedOver)], unread);
    }

    private WorkItem? WaitFor(Instance child) =>
        child.Parent is { } parent ? workflows.Work.Find(new WorkKey(parent.Id, parent.ExecutionId, parent.TaskId)) : null;

    /// <summary>A parent that runs gets its child's failure, and either handles it or fails too.</summary>
    private bool NeedsOperator(Instance failed, WorkflowEvent end) =>
        !workflows.Context.Earlier.ListsNoFailures && end.Tag(WorkflowTags.Ordinary) == ""
        && (WaitFor(failed) is not { } wait || workflows.Instances.Find(wait.Key.Id)?.Status.IsEnded() != false);

    private void Delete(Instance instance, bool isRepeated = false)
    {
        OpenFailures.Remove(workflows.Store, instance);
        workflows.Work.ItemsOf(instance.Id).ForEach(workflows.Work.Remove);
        workflows.Descendants.BeforePurge(instance);
        workflows.Index.Remove(instance);
        workflows.Instances.Delete(instance);
        if (isRepeated)
        {
            CommitLinks.ForgetAllButFirstStart(workflows.Store, instance.Id);
        }
        else
        {
            CommitLinks.ForgetWorkflow(workflows.Store, instance.Id);
        }
        Erasures.NotePurge(workflows.Context);
    }

    private void BeginExecution(Instance instance, Instance? previous, WorkflowEvent start)
    {
        var now = workflows.NowUnixMs;
        if (previous is not null && !workflows.Context.Earlier.RepeatsTurnTimes)
        {
            instance.FollowTurnsOf(previous, now);
        }

        var started = start with { Kind = WorkflowEventKind.Started, TaskId = WorkflowEvent.NoTask, AtUnixMs = now, Target = null };
        (instance.ExecutionId, instance.Version) = ($"{now:x16}{workflows.Totals.NextNumber():x16}", start.Version);
        (instance.UpdatedUnixMs, instance.OpenTasks, instance.TraceSpan) = (now, 0, null);
        instance.NextTask = 0;
        instance.LastCommitHash = 0;
        instance.Locks.Clear();
        workflows.Store.SetPayload(instance.Id, PayloadSlot.Start, started);
        workflows.Index.Add(instance, started);
        workflows.Inboxes.Deliver(instance, started);
    }

    private void ReleaseLocks(Instance instance) =>
        instance.Locks.ForEach(entity => workflows.Entities.Unlock(entity, new(instance.Id, instance.ExecutionId)));

    private void RemoveWaits(Instance instance)
    {
        if (instance.HasWaits)
        {
            workflows.Work.ItemsOf(instance.Id).FindAll(item => item.Kind is WorkKind.Timer or WorkKind.Child or WorkKind.Wait)
                .ForEach(workflows.Work.Remove);
            instance.HasWaits = false;
        }
    }
}
