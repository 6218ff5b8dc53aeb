using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;

namespace ActorCluster.Core.Tests.Workflows;

public enum WorkflowBug
{
    None,
    ResultLeavesItsItem,
    AnyLeaseOfTheItemCounts,
    SuspendedInstanceDropsTimers,
}

/// <summary>Wrong rules, which the simulation applies in place of the right ones.</summary>
internal static class PlantedWorkflowBugs
{
    public static WorkflowOperation Plant(WorkflowBug bug, WorkflowOperation operation, LeasedItem? item) => (bug, operation) switch
    {
        (WorkflowBug.ResultLeavesItsItem, CompleteWork { Kind: WorkKind.Activity } done) => new KeepItem(done),
        (WorkflowBug.AnyLeaseOfTheItemCounts, CompleteWork { Kind: WorkKind.Activity } done) =>
            new IgnoreToken(new(item!.Id, item.ExecutionId, item.New[0].TaskId), done.Events[0]),
        (WorkflowBug.SuspendedInstanceDropsTimers, AdvanceWorkflows) => new DropTimers(),
        _ => operation,
    };

    private sealed record KeepItem(CompleteWork Done) : LeaseOperation(Done.Token, Done.Kind)
    {
        protected override void Change(WorkflowStore workflows, WorkItem lease) =>
            workflows.Inboxes.Respond(lease.Key.Id, lease.Key.ExecutionId, Done.Events[0] with { TaskId = lease.Key.TaskId });
    }

    private sealed record IgnoreToken(WorkKey Key, WorkflowEvent Result) : WorkflowOperation
    {
        protected override int Change(WorkflowStore workflows)
        {
            if (workflows.Work.Find(Key) is not { State: WorkState.Leased } lease)
            {
                return 0;
            }

            workflows.Inboxes.Resolve(lease, Result);
            return 1;
        }
    }

    private sealed record DropTimers : WorkflowOperation
    {
        protected override int Change(WorkflowStore workflows)
        {
            workflows.Work.Due(int.MaxValue)
                .FindAll(due => due.Kind == WorkKind.Timer && workflows.Instances.Find(due.Key.Id)!.Status == WorkflowStatus.Suspended)
                .ForEach(workflows.Work.Remove);
            return Core.Workflows.Rules.WorkflowTimes.Advance(workflows, keepEndedMs: 0);
        }
    }
}
