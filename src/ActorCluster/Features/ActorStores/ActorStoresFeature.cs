using ActorCluster.Modules;

namespace ActorCluster.ActorStores;

/// <summary>The events, snapshots and leases of other applications' persistent actors.</summary>
internal sealed class ActorStoresFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [new ActorStoreKinds()];

    public override void Start(Replica replica)
    {
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
