using ActorCluster.Core;
using ActorCluster.Core.Workflows;
using Google.Protobuf;
using WireOperation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Workflows;

/// <summary>All operations of workflows share one coding, and two kinds in the log, which only nodes write.</summary>
internal static class WorkflowCommands
{
    public const int Kind = 1560;

    /// <summary>For operations that release 0.6 cannot read.</summary>
    public const int RevisedKind = 1710;

    public static int KindOf(WorkflowOperation operation) => operation.IsRevised ? RevisedKind : Kind;

    /// <summary>For a command that also has operations of other features.</summary>
    public static WireOperation ToWire(WorkflowOperation operation)
    {
        var field = new RecordWriter();
        field.Number(WireFormat.MakeTag(KindOf(operation), WireFormat.WireType.LengthDelimited));
        field.Bytes(WorkflowCoding.Encode(operation).Span);
        return WireOperation.Parser.ParseFrom(field.Written.Span);
    }
}
