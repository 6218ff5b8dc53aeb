using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>Delivers events to instances, and decides when an instance gets its next turn.</summary>
internal sealed class Inboxes(WorkflowStore workflows)
{
    // A turn may replay the whole history. While a large fan-out is open, a turn waits in proportion to the history's length. So the
    // number of turns does not grow with the fan-out, and its cost is linear. The results of the newest few actions do not wait, because
    // the code may take those steps in sequence, beside the fan-out.
    private const int PacedFromOpenTasks = 8;
    private const int PacedFromEvents = 200;
    private const int EventsPerPauseMs = 5;
    private const int MaxPauseMs = 10_000;

    public static WorkItem TurnOf(Instance instance) =>
        new(WorkKey.TurnOf(instance.Id), WorkKind.Turn, instance.Name, instance.Version ?? "")
        {
            Hub = instance.Hub,
            Flow = instance.Flow,
            NeedsSlot = instance.NeedsSlot,
            VersionRule = instance.TakesCurrentVersion ? VersionRule.Current : instance.RuleOf(instance.Version ?? ""),
        };

    public void Deliver(Instance instance, WorkflowEvent message)
    {
        instance.Inbox.Add(workflows.Store, message);
        instance.HasUrgentEvents |= message.Kind switch
        {
            WorkflowEventKind.ActivityCompleted or WorkflowEventKind.ChildCompleted =>
                message.TaskId > instance.NextTask - PacedFromOpenTasks && !workflows.Context.Earlier.PausesAfterEveryResult,
            WorkflowEventKind.LookDue => false,
            _ => true,
        };
        Wake(instance);
    }

    /// <summary>Delivers a response if its execution still exists. A failed execution keeps it for a rewind.</summary>
    public void Respond(string id, string executionId, WorkflowEvent response)
    {
        var instance = workflows.Instances.Find(id);
        if (instance is { Status: not (WorkflowStatus.Completed or WorkflowStatus.Terminated) } && instance.ExecutionId == executionId)
        {
            var closesTask = response.Kind is WorkflowEventKind.ActivityCompleted or WorkflowEventKind.ActivityFailed
                or WorkflowEventKind.ChildCompleted or WorkflowEventKind.ChildFailed;
            instance.OpenTasks -= closesTask ? 1 : 0;
            Deliver(instance, response with { AtUnixMs = workflows.NowUnixMs });
        }
    }

    /// <summary>Removes an activity, timer, wait or child, and delivers its result.</summary>
    public void Resolve(WorkItem item, WorkflowEvent result)
    {
        WorkflowInvariants.CheckResult(workflows.Work, item);
        workflows.Work.Remove(item);
        Respond(item.Key.Id, item.Key.ExecutionId, result with { TaskId = item.Key.TaskId });
    }

    public bool Raise(string id, string? name, string? data)
    {
        if (workflows.Instances.Find(id) is not { } instance || instance.Status.IsEnded())
        {
            return false;
        }

        Deliver(instance, workflows.NewEvent(WorkflowEventKind.EventRaised, data) with { Name = name });
        return true;
    }

    public void Wake(Instance instance)
    {
        if (instance.Inbox.Count == 0 || instance.Status is not (WorkflowStatus.Pending or WorkflowStatus.Running))
        {
            return;
        }

        var (key, now) = (WorkKey.TurnOf(instance.Id), workflows.NowUnixMs);
        var dueUnixMs = Math.Max(instance.HasHadTurn ? 0 : instance.StartAtUnixMs, now + PauseMsOf(instance));
        var known = workflows.Work.Find(key);
        var turn = known ?? TurnOf(instance);
        var isIdle = known is { State: WorkState.Delayed, Losses: 0, Abandons: 0, Cause: not WorkCause.AwaitsStep };
        var isPaced = isIdle && !turn.IsBlocked;
        if ((isIdle && turn.IsFlagged) || (dueUnixMs <= now && (known is null || isPaced)))
        {
            workflows.Work.Offer(turn);
        }
        else if (known is null)
        {
            workflows.Work.Delay(turn, dueUnixMs);
        }
    }

    /// <summary>A worker that has the turn can no longer complete it. Its events stay in the inbox.</summary>
    public void CancelTurn(Instance instance)
    {
        if (workflows.Work.Find(WorkKey.TurnOf(instance.Id)) is { } turn)
        {
            workflows.Work.Remove(turn);
        }
    }

    public WorkItem TakeMessages(WorkItem turn)
    {
        var instance = workflows.Instances.Find(turn.Key.Id)!;
        instance.HoldsSlot |= turn.HoldsSlot;
        instance.NeedsSlot = false;
        if (instance.TakesCurrentVersion)
        {
            CurrentVersion.Assign(workflows, instance, turn);
        }

        var count = turn.ReplayCheck == ReplayCheck.Running ? 0 : instance.Inbox.CountForTurn(workflows.Store, int.MaxValue);
        if (instance.Cancel != CancelStage.None)
        {
            count = Cancellation.CountForTurn(instance, [.. instance.Inbox.Peek(workflows.Store).Take(count)]);
        }

        instance.HasUrgentEvents &= count < instance.Inbox.Count;
        return turn with { Messages = count, SinceUnixMs = instance.TurnTimeAt(turn.SinceUnixMs) };
    }

    private static long PauseMsOf(Instance instance) => instance is
    {
        HasUrgentEvents: false, OpenTasks: >= PacedFromOpenTasks, History.Events: >= PacedFromEvents, Inbox.Bytes: < Mailbox.TurnBytes,
    }
        ? Math.Min(instance.History.Events / EventsPerPauseMs, MaxPauseMs)
        : 0;
}
