using ActorCluster.Core;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;
using ActorCluster.Workflows;
using static ActorCluster.Modules.Declaring.OperationCost;

namespace ActorCluster.Modules;

/// <summary>Workflows. A full node refuses new instances and messages, but lets the running ones finish.</summary>
internal sealed class WorkflowKinds : IOperationSet
{
    public IEnumerable<OperationKind> Kinds =>
    [
        new HandCodedKind<WorkflowOperation>(WorkflowCommands.Kind, WorkflowCoding.Decode)
        {
            Format = LogFormat.CheckedOutcomes,
            RevisedIn = WorkflowStore.RevisedFormat,
            Cost = CostOf,
        },
        new HandCodedKind<WorkflowOperation>(WorkflowCommands.RevisedKind, WorkflowCoding.Decode)
        {
            Format = LogFormat.SafeDeployments,
            Cost = CostOf,
        },
    ];

    private static OperationCost CostOf(WorkflowOperation operation) => operation switch
    {
        GuardedChange change => CostOf(change.Guarded),
        StartWorkflow or SignalEntity => Data with { Heap = new(HeapKind.WorkflowTasks, Dispatcher.LeaseBytes) },
        RaiseWorkflowEvent => Data,
        TerminateWorkflow or CancelWorkflow or SuspendWorkflow or ResumeWorkflow or RewindWorkflow => SteersWork,
        RetryParkedWork or ResolveWork => SteersWork,
        StageWork or CompleteWork => ContinuesWork,
        ConnectWorker connect => ContinuesWork with { Heap = new(HeapKind.Workers, Dispatcher.WeightOf(connect.Worker)) },
        AbandonWork or PostponeWork or ConfirmAttempts or AdvanceWorkflows => StoresNothing,
        RenewWorkers or StopWorker or DisconnectWorker or ExpireWorker => StoresNothing,
        PurgeWorkflow => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
