using ActorCluster.ActorStores;
using ActorCluster.Core;
using ActorCluster.Core.ActorStores;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;
using Field = ActorCluster.Machine.Wire.Operation;
using Proto = ActorCluster.ActorStores.Wire;

namespace ActorCluster.Modules;

/// <summary>The events and snapshots of persistent actors.</summary>
internal sealed class ActorStoreKinds : IOperationSet
{
    public IEnumerable<OperationKind> Kinds =>
    [
        new OperationKind<Proto.Changes, ChangeActors>(Field.ActorsFieldNumber, ActorTranslation.ToCore) { Format = LogFormat.Actors },
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result switch
    {
        ActorsChanged changed => new() { Actors = ActorTranslation.ToWire(changed) },
        _ => null,
    };
}
