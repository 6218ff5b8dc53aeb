using ActorCluster.Routing;
using ActorCluster.Serving;
using ActorCluster.Telemetry;

namespace ActorCluster.Breakers;

/// <summary>Circuit breakers. They belong to the node, so all its replicas share them.</summary>
internal sealed class BreakersFeature : ServedFeature
{
    public override bool WarnsForNode => true;

    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            replica.Breakers.Start(replica.System, replica.Settings.Breakers, replica.View.Heap, replica.View.HeapBudget);
        }

        BreakerQuestions.Answer(replica.PeerCalls, replica.Breakers);
    }

    public override void Declare(RouteTable routes) =>
        BreakersApi.Declare(routes.Http(RouteScope.Cluster, replica => new BreakersApi(replica.Breakers, replica.PeerCalls, replica.Gate)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public override IEnumerable<Concern> Concerns(Replica replica, bool withCauses) => replica.Breakers.Concerns();

    public override IEnumerable<Metric> Metrics(Replica replica) =>
        BreakerMonitoring.Metrics(replica.Breakers, () => replica.Users.ShowsCauses);
}

internal static class BreakerServices
{
    extension(Replica replica)
    {
        public CircuitBreakers Breakers => replica.Node.Services.Get<CircuitBreakers>();
    }
}
