using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Legacy.Workflows;

/// <summary>The kinds of operations on workflows that only earlier releases write.</summary>
internal static class RetiredWorkflowKinds
{
    /// <summary>The operations that release 0.6.0 can read. Their coding is that of <see cref="LogKind.Workflow"/>.</summary>
    public static DeclaredKind Workflow(Func<WorkflowOperation, OperationCost> cost) =>
        new HandCodedKind<WorkflowOperation>(LogKind.Format6Workflow, WorkflowCoding.Decode, cost);
}
