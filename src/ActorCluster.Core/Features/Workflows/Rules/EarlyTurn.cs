using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// A turn that a worker has run on an activity's result before sending that result. Both share a log entry. The turn needs no lease,
/// because it counts only if it has read the very events that a turn leased in that entry would read. Otherwise only the result counts.
/// <code>
/// ordinary: [result, lease of the turn] [turn, lease of the next activity]      early: [result, turn, lease of the next activity]
/// </code>
/// </summary>
/// <param name="History">The history that the worker has replayed.</param>
/// <param name="AtUnixMs">The current time that the workflow's code has seen.</param>
/// <param name="Response">The worker's response.</param>
internal sealed record EarlyTurn(HistoryMark History, long AtUnixMs, IReadOnlyList<WorkflowEvent> Response)
{
    /// <summary>How far the code's time may be behind the log's. It is never ahead.</summary>
    public const long MaxAgeMs = 1000;

    /// <summary>The worker holds the result back during the turn, which must not make the activity time out.</summary>
    private const long MinTimeoutMs = 5000;

    /// <summary>Whether the worker that holds an activity may run the next turn early.</summary>
    public static bool MayFollow(WorkItem activity, Instance instance, WorkerSlots worker)
    {
        // If an early turn kills its worker, the next attempt must still deliver the result.
        var isFirstAttempt = activity is { Kind: WorkKind.Activity, Losses: 0, Abandons: 0, LateAttempts.Count: 0 };
        var isAwaitedAlone = activity.UndoAtUnixMs == 0 && instance.ExecutionId == activity.Key.ExecutionId && instance is
        {
            Status: WorkflowStatus.Running, OpenTasks: 1, Inbox.Count: 0, Cancel: CancelStage.None, TentativeRewind: RewindReach.None,
        };
        return isFirstAttempt && isAwaitedAlone && instance.LastCommitHash == 0
            && !HistoryMark.Of(instance).IsLong
            && worker.DeadlineOf(activity) - activity.SinceUnixMs >= MinTimeoutMs
            && worker.Worker.TakesWork && worker.Matches(QueueName.Of(Inboxes.TurnOf(instance)));
    }

    /// <summary>Whether the turn counts. Changed code is left to an ordinary turn.</summary>
    public bool Fits(WorkflowStore workflows, WorkToken attempt) =>
        workflows.Work.Find(attempt) is { } activity
        && workflows.Instances.Find(activity.Key.Id) is { } instance
        && MayFollow(activity, instance, workflows.Work.FindWorker(attempt.Worker)!)
        && HistoryMark.Of(instance) == History
        && workflows.Work.Find(WorkKey.TurnOf(instance.Id)) is not { IsFlagged: true }
        && AtUnixMs >= Math.Max(instance.UpdatedUnixMs, workflows.NowUnixMs - MaxAgeMs) && AtUnixMs <= workflows.NowUnixMs
        && instance.TurnTimeAt(AtUnixMs) == AtUnixMs
        && ChangedCode.ErrorIn(Response, instance, workflows.Store) is null;

    /// <summary>Closes the activity. Its result goes straight into the history, so the inbox and the turn need no rows.</summary>
    public void Record(WorkflowStore workflows, WorkItem activity, WorkflowEvent result, IReadOnlyList<WorkflowEvent>? following)
    {
        var instance = workflows.Instances.Find(activity.Key.Id)!;
        WorkflowInvariants.CheckEarlyTurn(workflows.Work, instance);
        workflows.Work.Remove(activity);
        instance.OpenTasks--;
        var message = result with { TaskId = activity.Key.TaskId, AtUnixMs = workflows.NowUnixMs };
        var turn = Inboxes.TurnOf(instance) with { Worker = activity.Worker, SinceUnixMs = AtUnixMs };
        workflows.NewTurn(instance).RecordFitting(turn, [message], Response, refusal: null, following);
    }
}
