using System.Text;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Notices a commit that new code has inserted before the last recorded one. The SDKs compare only names, so they take the new commit for
/// the recorded one, and ask for the old one again. A loop can send the same response. So the worker first replays the history without
/// new events: matching code then asks for nothing.
/// <code>
/// history: deposit, done      old code: deposit, wait   →   nothing      new code: audit, deposit, wait   →   deposit
/// </code>
/// </summary>
internal sealed class InsertedCommits(WorkflowStore workflows, Instance instance)
{
    /// <summary>Returns false if the response must have no effect. The turn is then leased again, or blocked.</summary>
    public bool Accepts(WorkItem lease, IReadOnlyList<WorkflowEvent> response)
    {
        switch (lease.ReplayCheck)
        {
            case ReplayCheck.None when MayRepeatCommit(lease, response):
                workflows.Work.LeaseAgain(lease, ReplayCheck.Running);
                return false;
            case ReplayCheck.Running when response.FirstOrDefault(IsCommit) is { } added:
                workflows.Blocked.Block(lease, $"the code makes more commits than the history has, beginning with action {added.TaskId}");
                return false;
            case ReplayCheck.Running:
                workflows.Work.LeaseAgain(lease, ReplayCheck.Passed);
                return false;
            default:
                return true;
        }
    }

    /// <summary>After any other last action, an inserted commit meets that action's number, and the SDK notices it.</summary>
    public static void NoteActions(Instance instance, WorkItem lease, List<WorkflowEvent> actions)
    {
        if (instance.ChecksCommits && actions is [.., var last])
        {
            instance.LastCommitHash = IsCommit(last) ? HashOf(last) : 0;
            instance.LastCommitWorker = IsCommit(last) ? lease.Worker : 0;
        }
    }

    private static bool IsCommit(WorkflowEvent item) => item is { Kind: WorkflowEventKind.ActivityScheduled, Name: WorkflowNames.Commit };

    private static long HashOf(WorkflowEvent commit) => (long)StableId.Of(Encoding.UTF8.GetBytes(commit.Data ?? "")) | 1;

    private bool MayRepeatCommit(WorkItem lease, IReadOnlyList<WorkflowEvent> response)
    {
        if (response.FirstOrDefault(IsCommit) is not { } commit)
        {
            return false;
        }

        // Until the history has the last commit's result, old and new code both wait for it, so a replay would show nothing.
        var mayBeOtherCode = lease.Worker != instance.LastCommitWorker || HashOf(commit) == instance.LastCommitHash;
        return mayBeOtherCode && !instance.Inbox.Peek(workflows.Store).Take(lease.Messages).Any(IsResultOfLastAction);
    }

    private bool IsResultOfLastAction(WorkflowEvent message) => message.TaskId == instance.NextTask - 1;
}
