using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.StateMachine.Archiving;

namespace ActorCluster.Archive;

internal sealed class ArchiveKinds : IOperationSet
{
    /// <summary>A history costs one small row, and a full space must be archived too.</summary>
    public IEnumerable<DeclaredKind> Kinds =>
        [new HandCodedKind<OpenHistory>(LogKind.OpenHistory, OpenHistory.Decode, _ => OperationCost.StoresNothing)];

    public AuditedChange? Describe(Core.Operation operation) => null;

    public static Machine.Wire.Operation ToWire(OpenHistory open) => WireOperations.Of(LogKind.OpenHistory, open.Encode().Span);
}
