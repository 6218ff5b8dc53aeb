using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// A child's failure becomes a problem when its parent completes or continues as new. Neither a history nor the SDK tells whether the
/// parent's code has read that failure, so a parent that expects one declares it as an ordinary outcome.
/// </summary>
internal static class ChildFailures
{
    /// <summary>Call it before the execution's history is cleared. A child that a retry has replaced no longer counts.</summary>
    public static void List(WorkflowStore workflows, Instance parent)
    {
        if (workflows.Context.Earlier.OverlooksLostWork || parent.Earlier.OverlooksFailedChildren || !parent.HasWaits)
        {
            return;
        }

        var events = parent.History.Page(workflows.Store).Events;
        HashSet<int> completed = [.. events.Where(each => each.Kind == WorkflowEventKind.ChildCompleted).Select(each => each.TaskId)];
        foreach (var start in events.Where(each => each.Kind == WorkflowEventKind.ChildStarted && !completed.Contains(each.TaskId)))
        {
            if (workflows.Instances.Find(start.Target!) is { Status: WorkflowStatus.Failed, Parent: { } link } child
                && (link.Id, link.ExecutionId) == (parent.Id, parent.ExecutionId)
                && workflows.Store.Payload(child.Id, PayloadSlot.End)!.Tag(WorkflowTags.Ordinary) == "")
            {
                OpenFailures.Add(workflows.Store, child);
                workflows.Instances.Announce(child.Id);
            }
        }
    }
}
