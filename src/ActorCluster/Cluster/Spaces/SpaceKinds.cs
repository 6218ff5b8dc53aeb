using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.Storage;
using ActorCluster.Events;
using ActorCluster.Machine;
using static ActorCluster.Operations.OperationCost;

namespace ActorCluster.Spaces;

/// <summary>The plan of the spaces, and the rules that forward events between them.</summary>
internal sealed class SpaceKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<SpaceOperation>(LogKind.SpacePlan, SpaceCoding.Decode, CostOf),
        new HandCodedKind<ForwardOperation>(LogKind.Forward, ForwardTable.Decode, CostOf),
        new HandCodedKind<RefoundSpace>(LogKind.RefoundSpace, RefoundSpace.Decode, CostOf),
        new HandCodedKind<SetPause>(LogKind.SetPause, SetPause.Decode, _ => StoresNothing),
        new HandCodedKind<CopyPause>(LogKind.CopyPause, CopyPause.Decode, _ => StoresNothing),
        new HandCodedKind<SetRateLimit>(LogKind.SetRateLimit, SetRateLimit.Decode, _ => StoresNothing),
    ];

    public AuditedChange? Describe(Core.Operation operation) => operation switch
    {
        SetSpaceQuota quota => new("space.set-quota", $"{quota.Name} to {quota.QuotaBytes} bytes"),
        SetRateLimit limit => new(
            "space.set-rate-limit", $"{limit.Name} to {Shown(limit.WritesPerSecond)} writes/s, {Shown(limit.BytesPerSecond)} bytes/s"),
        _ => null,
    };

    public static Machine.Wire.Operation ToWire(SetPause pause) => WireOperations.Of(LogKind.SetPause, pause.Encode().Span);

    public static Machine.Wire.Operation ToWire(SpaceOperation operation) => operation is RefoundSpace refound
        ? WireOperations.Of(LogKind.RefoundSpace, refound.Encode().Span)
        : WireOperations.Of(LogKind.SpacePlan, SpaceCoding.Encode(operation).Span);

    public static Machine.Wire.Operation ToWire(ForwardOperation operation) =>
        WireOperations.Of(LogKind.Forward, ForwardTable.Encode(operation).Span);

    private static string Shown(long? rate) => rate is null ? "unchanged" : $"{rate}";

    private static OperationCost CostOf(SpaceOperation operation) => operation switch
    {
        CreateSpace or RefoundSpace => Setup,
        SpreadTopic spread => Setup with { Topic = spread.Name, Heap = KafkaKinds.PartitionsOf(spread.Name, spread.Partitions) },
        SetSpaceQuota or PlaceSpace or SetDraining => StoresNothing,
        DeleteSpace => FreesSpace,
        _ => throw Undeclared(operation),
    };

    private static OperationCost CostOf(ForwardOperation operation) => operation switch
    {
        PutForward => Setup with { Heap = new(HeapKind.Forwards, ForwardTable.Rules.RowBytes) },
        AdvanceForward => StoresNothing with { Throttling = Throttling.ExemptsCommand },
        DeleteForward => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
