using ActorCluster.Core;
using ActorCluster.Core.Workflows;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;
using ActorCluster.Workflows;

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

    public Machine.Wire.OperationResult? Encode(OperationResult result) => null;

    private static OperationCost CostOf(WorkflowOperation operation) =>
        new() { NeedsHeap = operation is StartWorkflow or RaiseWorkflowEvent or SignalEntity };
}
