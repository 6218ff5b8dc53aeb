using ActorCluster.Core;
using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Storage;
using ActorCluster.Machine;
using static ActorCluster.Operations.OperationCost;
using Proto = ActorCluster.ActorStores.Wire;

namespace ActorCluster.ActorStores;

/// <summary>The events and snapshots of persistent actors.</summary>
internal sealed class ActorStoreKinds : IOperationSet
{
    /// <summary>Under this quota the rules refuse each new write, and still apply deletions and confirm repeats.</summary>
    public const long NoRoom = 1;

    public IEnumerable<DeclaredKind> Kinds =>
    [
        new ProtobufKind<Proto.Changes, ChangeActors>(LogKind.Actors, ActorTranslation.ToCore, CostOf),
    ];

    public AuditedChange? Describe(Operation operation) => null;

    public Machine.Wire.OperationResult? Encode(OperationResult result) =>
        result is ActorsChanged changed ? new() { Actors = ActorTranslation.ToWire(changed) } : null;

    private static OperationCost CostOf(ChangeActors operation) =>
        operation.Limits.QuotaBytes == NoRoom || operation.Changes.All(change => change is DeleteEvents or DeleteSnapshots)
            ? FreesSpace
            : Data with { Heap = new(HeapKind.ActorStores, counts => counts.HasActorStore(operation.Store) ? 0 : ActorState.StoreBytes) };
}
