using ActorCluster.Audit;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Legacy.Workflows;
using static ActorCluster.Operations.OperationCost;

namespace ActorCluster.Workflows;

/// <summary>Workflows. A full node refuses new instances and messages, but lets the running ones finish.</summary>
internal sealed class WorkflowKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<WorkflowOperation>(LogKind.RaiseInCommit, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.CancelInCommit, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.DismissFailure, WorkflowCoding.Decode, CostOf),
        RetiredWorkflowKinds.Workflow(CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.Workflow, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.WorkflowControl, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.WorkerLimits, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.WorkerDefaults, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.WorkerBreakers, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.ReportStall, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.StateWaits, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.StartAnew, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.ShortDecisions, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.TurnWithCommit, WorkflowCoding.Decode, CostOf),
        new HandCodedKind<WorkflowOperation>(LogKind.FirstTurn, WorkflowCoding.Decode, CostOf),
    ];

    public AuditedChange? Describe(Core.Operation operation) => operation switch
    {
        GuardedChange change => Describe(change.Guarded),
        TerminateWorkflow change => new("workflow.terminate", change.Id),
        CancelWorkflow change => new("workflow.cancel", change.Id) { OperatorReason = change.Reason ?? "" },
        SuspendWorkflow change => new("workflow.suspend", change.Id) { OperatorReason = change.Reason ?? "" },
        ResumeWorkflow change => new("workflow.resume", change.Id) { OperatorReason = change.Reason ?? "" },
        RewindWorkflow change => new("workflow.rewind", change.Id) { OperatorReason = change.Reason ?? "" },
        DismissFailure change => new("workflow.dismiss", change.Id) { OperatorReason = change.Reason ?? "" },
        PurgeWorkflow change => new("workflow.purge", change.Id),
        RetryParkedWork change => new(change.Skips ? "workflow.skip" : "workflow.retry", change.Id),
        ResolveWork change => new($"workflow.{Words.Of(change.Action)}", change.Id)
        {
            Details = AuditDetails.Of(
                ("task", change.TaskId == WorkflowEvent.NoTask ? null : change.TaskId), ("activity", change.Activity)),
        },
        _ => null,
    };

    public static OperationCost CostOf(WorkflowOperation operation) => operation switch
    {
        GuardedChange change => CostOf(change.Guarded),
        StartWorkflow or StartOrSignal or SignalEntity => Data with { Heap = new(HeapKind.WorkflowTasks, Dispatcher.LeaseBytes) },
        StartAnew anew => CostOf(anew.Start),
        RaiseWorkflowEvent => Data,
        TerminateWorkflow or CancelWorkflow or SuspendWorkflow or ResumeWorkflow or RewindWorkflow => SteersWork,
        RetryParkedWork or ResolveWork or ChangeLimit or DismissFailure => SteersWork,
        StageWork or CompleteWork or RecordFirstTurn => ContinuesWork,
        ConnectWorker connect => ContinuesWork with { Heap = new(HeapKind.Workers, Dispatcher.WeightOf(connect.Worker)) },
        ConnectWithLimits connect => CostOf(new ConnectWorker(connect.Worker)),
        ConnectWithBreakers connect => CostOf(connect.Connect),
        AbandonWork or PostponeWork or ConfirmAttempts or AdvanceWorkflows or MoveCircuit or ReportStall => StoresNothing,
        RenewWorkers or StopWorker or DisconnectWorker or ExpireWorker or ExpireClaims => StoresNothing,
        PurgeWorkflow => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
