using ActorCluster.Keys;
using ActorCluster.Routing;

namespace ActorCluster.ActorStores;

/// <summary>The events, snapshots and leases of other applications' persistent actors.</summary>
internal sealed class ActorStoresFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new ActorStoreKinds()];

    public override void Start(Replica replica) =>
        replica.Services.Add(new ActorCalls(replica, replica.View.QuerySignals, replica.Settings.Actors, replica.Time));

    public override void Declare(RouteTable routes) =>
        ActorsService.Declare(routes.Grpc(RouteScope.Space, "actorcluster.actors.Actors", ServiceOf, () => Wire.Actors.Descriptor));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    private static ActorsService ServiceOf(Replica replica) =>
        new(replica.ActorCalls, new ActorLeases(replica.Log, replica.Leases, replica.Capacity, replica.Time));
}

internal static class ActorStoreServices
{
    extension(Replica replica)
    {
        public ActorCalls ActorCalls => replica.Services.Get<ActorCalls>();
    }
}
