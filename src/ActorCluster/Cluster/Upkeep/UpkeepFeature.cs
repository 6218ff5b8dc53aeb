using ActorCluster.Http.Routing;

namespace ActorCluster.Upkeep;

/// <summary>Answers operators and other members about a replica's files.</summary>
internal sealed class UpkeepFeature : ServedFeature
{
    public override void Start(Replica replica) => new UpkeepQuestions(replica).Answer();

    public override void Declare(RouteTable routes)
    {
        Grpc.MaintenanceService.Declare(routes);
        Http.Time.TimeApi.Declare(routes);
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
