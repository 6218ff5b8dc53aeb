using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// The turn that a worker has run on a decision's result before sending the decision. It shares the commit's entry and the time of the
/// commit's turn. It counts only if the commit has succeeded, and that result is all that a turn leased in this entry would read.
/// <code>
/// ordinary: [turn, commit, lease of the next turn] [next turn]      following: [turn, commit, next turn]
/// </code>
/// </summary>
internal sealed class FollowingTurn(WorkflowStore workflows, Instance instance)
{
    /// <summary>A further commit or look would have been decided before this commit was applied.</summary>
    public static bool MayHave(WorkflowEvent item) => item.Failure is null && StateWaits.StreamOf(item) is null
        && item is not ({ Kind: WorkflowEventKind.Looked } or { Kind: WorkflowEventKind.ActivityScheduled, Name: WorkflowNames.Commit });

    /// <param name="first">The turn that has just been recorded.</param>
    /// <param name="actions">Its actions.</param>
    /// <param name="response">The response to the turn after it.</param>
    /// <returns>False if nothing has changed, and an ordinary turn must follow.</returns>
    public bool TryRecord(WorkItem first, List<WorkflowEvent> actions, IReadOnlyList<WorkflowEvent> response)
    {
        var isUndisturbed = workflows.CancelsOfSteps.Count == 0 && instance is
        {
            Status: WorkflowStatus.Running, Inbox.Count: 1, Cancel: CancelStage.None, TentativeRewind: RewindReach.None,
        };
        var isFresh = first.SinceUnixMs >= workflows.NowUnixMs - EarlyTurn.MaxAgeMs;
        if (!isUndisturbed || !isFresh || actions is not [{ Name: WorkflowNames.Commit } commit] || !HasSucceeded(commit)
            || !response.All(MayHave) || ChangedCode.ErrorIn(response, instance, workflows.Store) is not null)
        {
            return false;
        }

        // Without a lease of the first turn, the result has asked for a turn.
        workflows.Inboxes.CancelTurn(instance);
        var turn = Inboxes.TurnOf(instance) with { Worker = first.Worker, SinceUnixMs = first.SinceUnixMs };
        workflows.NewTurn(instance).RecordFitting(turn, instance.Inbox.Take(workflows.Store, 1), response, refusal: null);
        return true;
    }

    /// <summary>Only a decision's result is known before its commit. Any other commit returns its revision and offsets.</summary>
    private bool HasSucceeded(WorkflowEvent commit) => commit.Tags?.ContainsKey(WorkflowTags.CommitResult) == true
        && instance.Inbox.Peek(workflows.Store).First() is { Kind: WorkflowEventKind.ActivityCompleted } result
        && result.TaskId == commit.TaskId;
}
