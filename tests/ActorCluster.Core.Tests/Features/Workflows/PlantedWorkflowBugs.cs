using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Tests.Workflows;

public enum WorkflowBug
{
    None,
    ResultLeavesItsItem,
    AnyLeaseOfTheTurnCounts,
    LateResultIsDropped,
    SuspendedInstanceDropsTimers,
    EarlyTurnFitsAnyHistory,

    /// <summary>The rule of release 0.6, which performs the actions of changed code.</summary>
    ChangedCodeHasEffects,
}

/// <summary>Wrong rules, which the simulation applies in place of the right ones.</summary>
internal static class PlantedWorkflowBugs
{
    public static WorkflowOperation Plant(WorkflowBug bug, WorkflowOperation operation, LeasedItem? item) => (bug, operation) switch
    {
        (WorkflowBug.ResultLeavesItsItem, CompleteWork { Kind: WorkKind.Activity } done) => new KeepItem(done),
        (WorkflowBug.AnyLeaseOfTheTurnCounts, CompleteWork { Kind: WorkKind.Turn } done) => new IgnoreToken(item!.Id, done),
        (WorkflowBug.LateResultIsDropped, CompleteWork { Kind: WorkKind.Activity } done) => new FenceActivity(done),
        (WorkflowBug.ChangedCodeHasEffects, CompleteWork { Kind: WorkKind.Turn } done) => new RecordAsBefore(done),
        (WorkflowBug.SuspendedInstanceDropsTimers, AdvanceWorkflows) => new DropTimers(),
        (WorkflowBug.EarlyTurnFitsAnyHistory, CompleteWork { NextTurn: not null } done) => new IgnoreHistory(item!.Id, done),
        _ => operation,
    };

    private static int ChangedBy(WorkflowOperation operation, WorkflowStore workflows) =>
        ((WorkflowOutcome)operation.Apply(workflows.Context)).Changed;

    private sealed record KeepItem(CompleteWork Done) : LeaseOperation(Done.Token, Done.Kind)
    {
        protected override bool TakesLate(WorkItem activity) => true;

        protected override void Change(WorkflowStore workflows, WorkItem lease) =>
            workflows.Inboxes.Respond(lease.Key.Id, lease.Key.ExecutionId, Done.Events[0] with { TaskId = lease.Key.TaskId });
    }

    private sealed record IgnoreToken(string Id, CompleteWork Done) : WorkflowOperation
    {
        protected override int Change(WorkflowStore workflows) =>
            workflows.Work.Find(WorkKey.TurnOf(Id)) is { State: WorkState.Leased } lease
                ? ChangedBy(Done with { Token = lease.Token }, workflows)
                : 0;
    }

    private sealed record IgnoreHistory(string Id, CompleteWork Done) : WorkflowOperation
    {
        protected override int Change(WorkflowStore workflows) =>
            ChangedBy(Done with { NextTurn = Done.NextTurn! with { History = HistoryMark.Of(workflows.Instances.Find(Id)!) } }, workflows);
    }

    private sealed record FenceActivity(CompleteWork Done) : WorkflowOperation
    {
        protected override int Change(WorkflowStore workflows) => workflows.Work.Find(Done.Token) is null ? 0 : ChangedBy(Done, workflows);
    }

    private sealed record RecordAsBefore(CompleteWork Done) : LeaseOperation(Done.Token, Done.Kind)
    {
        protected override void Change(WorkflowStore workflows, WorkItem lease) =>
            new Format6Turn(workflows, workflows.Instances.Find(lease.Key.Id)!).Record(lease, Done.Events, Done.Refusal);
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
