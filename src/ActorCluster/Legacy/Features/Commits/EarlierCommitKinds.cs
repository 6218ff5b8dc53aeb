using ActorCluster.Commits;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Workflows;
using ActorCluster.Events;
using ActorCluster.Kv.Wire;
using ActorCluster.Workflows;
using Google.Protobuf;
using Target = ActorCluster.Kv.Wire.Compare.Types.CompareTarget;
using WireOperation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Legacy.Commits;

/// <summary>
/// Up to format 11, each part of a commit was an operation of its own. A node writes such entries until the members have agreed on format
/// 12, so that release 0.11 can apply them.
/// </summary>
internal sealed class EarlierCommitKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<CancelDelayed>(LogKind.CancelDelayed, CancelDelayed.Decode, _ => OperationCost.FreesSpace),
        new HandCodedKind<ForgetStream>(LogKind.Forget, ForgetStream.Decode, _ => OperationCost.FreesSpace),
    ];

    /// <returns>Null if that format lacks one of the parts.</returns>
    public static WireOperation[]? OperationsOf(List<Operation> parts)
    {
        WireOperation[] operations = [.. parts.Select(OperationOf).OfType<WireOperation>()];
        return operations.Length == parts.Count ? operations : null;
    }

    public AuditedChange? Describe(Operation operation) => CommitKind.Instance.Describe(operation);

    private static WireOperation? OperationOf(Operation part) => part switch
    {
        RequireKeys required => WireOperations.Of(LogKind.RequireKeys, new TxnRequest { Compare = { required.Conditions.Select(ToWire) } }),
        RequireDelivery delivery => WireOperations.Of(LogKind.RequireDelivery, ChangeCoding.Encode(delivery).Span),
        SettleEvents acknowledgement => TopicChangeTranslation.OperationOf(acknowledgement),
        Txn writes => new() { Txn = new() { Success = { writes.Success.Select(ToWire) } } },
        RequireStreamVersion stream => WireOperations.Of(stream.Kind, stream.Encode().Span),
        ForgetStream forget => WireOperations.Of(LogKind.Forget, forget.Encode().Span),
        RaiseWorkflowEvent raise => WireOperations.Of(LogKind.RaiseInCommit, WorkflowCoding.Encode(raise).Span),
        StartWorkflow or StartAnew or CancelWorkflow => WorkflowCommands.ToWire((WorkflowOperation)part),
        CancelDelayed cancel => WireOperations.Of(LogKind.CancelDelayed, cancel.Encode().Span),
        Publish batch => TopicService.OperationOf(batch),
        _ => null,
    };

    private static Compare ToWire(KeyCompare condition)
    {
        Compare wire = condition.Target switch
        {
            CompareTarget.ModRevision => new() { Target = Target.Mod, ModRevision = condition.Number },
            CompareTarget.CreateRevision => new() { Target = Target.Create, CreateRevision = condition.Number },
            CompareTarget.Value => new() { Target = Target.Value, Value = Wrap(condition.Value) },
            _ => new() { Version = condition.Number },
        };
        wire.Key = Wrap(condition.Keys.Key);
        wire.Result = condition.Result == CompareResult.Greater ? Compare.Types.CompareResult.Greater : Compare.Types.CompareResult.Equal;
        return wire;
    }

    private static RequestOp ToWire(KvOperation write) => write is Put put
        ? new() { RequestPut = new() { Key = Wrap(put.Key), Value = Wrap(put.Value), Lease = put.Lease } }
        : new() { RequestDeleteRange = new() { Key = Wrap(((DeleteRange)write).Keys.Key) } };

    private static ByteString Wrap(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);
}
