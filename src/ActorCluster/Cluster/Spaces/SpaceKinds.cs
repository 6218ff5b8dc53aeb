using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;

namespace ActorCluster.Modules;

/// <summary>The plan of the spaces, and the rules that forward events between them.</summary>
internal sealed class SpaceKinds : IOperationSet
{
    private const int PlanKind = 1580;
    private const int ForwardKind = 1581;

    public IEnumerable<OperationKind> Kinds =>
    [
        new HandCodedKind<SpaceOperation>(PlanKind, SpaceCoding.Decode) { Format = LogFormat.CheckedOutcomes },
        new HandCodedKind<ForwardOperation>(ForwardKind, ForwardTable.Decode) { Format = LogFormat.CheckedOutcomes },
    ];

    public static Machine.Wire.Operation ToWire(SpaceOperation operation) =>
        LogFormat.OperationOf(PlanKind, SpaceCoding.Encode(operation).Span);

    public static Machine.Wire.Operation ToWire(ForwardOperation operation) =>
        LogFormat.OperationOf(ForwardKind, ForwardTable.Encode(operation).Span);

    public Machine.Wire.OperationResult? Encode(OperationResult result) => null;
}
