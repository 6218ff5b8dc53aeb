using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using ActorCluster.Machine;
using WireOperation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Workflows;

/// <summary>All operations of workflows share one coding and one kind in the log, which only nodes write.</summary>
internal static class WorkflowCommands
{
    /// <summary>For a command that also has operations of other features.</summary>
    public static WireOperation ToWire(WorkflowOperation operation) =>
        WireOperations.Of(LogKind.Workflow, WorkflowCoding.Encode(operation).Span);
}
