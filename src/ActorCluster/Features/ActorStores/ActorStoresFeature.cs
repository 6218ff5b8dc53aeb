using ActorCluster.Http.Routing;

namespace ActorCluster.ActorStores;

/// <summary>The events, snapshots and leases of other applications' persistent actors.</summary>
internal sealed class ActorStoresFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new ActorStoreKinds()];

    public override void Start(Replica replica)
    {
    }

    public override void Declare(RouteTable routes) => Grpc.ActorsService.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
