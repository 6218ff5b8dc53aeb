using ActorCluster.Core.Workflows;
using ActorCluster.Machine;
using WireOperation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Workflows;

/// <summary>All operations of workflows share one coding in the log, which only nodes write.</summary>
internal static class WorkflowCommands
{
    /// <summary>For a command that also has operations of other features.</summary>
    public static WireOperation ToWire(WorkflowOperation operation) =>
        WireOperations.Of(WorkflowCoding.KindOf(operation), WorkflowCoding.Encode(operation).Span);
}
