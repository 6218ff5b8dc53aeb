using ActorCluster.Http.Routing;

namespace ActorCluster;

/// <summary>Health checks, metrics, and the reports that members give each other.</summary>
internal sealed class StatusFeature : ServedFeature
{
    public override void Start(Replica replica) => new MemberReports(replica).Answer();

    public override void Declare(RouteTable routes) => Http.HealthApi.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
