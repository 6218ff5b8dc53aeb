using ActorCluster.Admission;
using ActorCluster.Breakers;
using ActorCluster.Core.Formats;
using ActorCluster.Http;
using ActorCluster.Members;
using ActorCluster.ReadModels;
using ActorCluster.Routing;
using ActorCluster.Sagas;
using ActorCluster.Serving;
using ActorCluster.Spaces;
using ActorCluster.Upkeep;
using Grpc.Health.V1;

namespace ActorCluster.Health;

/// <summary>Health checks, metrics, and the reports that members give each other.</summary>
internal sealed class StatusFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        var reports = new MemberReports(replica.Breakers, replica.Metrics, replica.Node.KafkaAddress, replica.Time);
        var features = replica.Node.Features;
        replica.PeerCalls.Answer(MemberReport.Question, _ => reports.Of(
            replica.View.Status(replica.System.Scheduler.HighResMonotonicClock),
            replica.AllWarnings.OfMember(replica.Users.ShowsCauses),
            BackupAges.Merge([.. features.Select(feature => feature.Copies(replica))])));
        replica.PeerCalls.Answer(Abilities.Question, _ => new Abilities(LogFormat.Known, replica.View.Machine.Applied.Index.Value)
        {
            SagaDefinitions = replica.Control.IsAside ? null : SagaLeaderChoice.DefinitionsOf(replica.SagaService.Registry),
            Projections = replica.Positions.Initial,
            HoldsFormat = replica.Node.Settings.HoldsLogFormat,
            Zone = replica.Node.Settings.Spaces.Zone,
            Leader = replica.View.Member.Leader?.Name,
        });
    }

    public override void Declare(RouteTable routes)
    {
        HealthApi.Declare(routes.Http(RouteScope.NodeUnlessNamed, replica =>
            new HealthApi(replica.Group, replica.Alarms, ReadinessOf(replica))));
        StatusApi.Declare(routes.Http(RouteScope.NodeUnlessNamed, replica =>
            new StatusApi(replica.Status, replica.Group, replica.Metrics, replica.QueryService, replica.Breakers, replica.Gate)));
        AncestryApi.Declare(routes.Http(RouteScope.Cluster, root => new AncestryApi(root, root.Group)));
        HealthService.Declare(routes.Grpc(
            RouteScope.Cluster, "grpc.health.v1.Health",
            replica => new HealthService(replica.Group, replica.WhenServing, ReadinessOf(replica).Objection),
            () => global::Grpc.Health.V1.Health.Descriptor));
    }

    public static NodeReadiness ReadinessOf(Replica replica) => new(replica, replica.Group, replica.Services.Find<SpaceReadiness>())
    {
        Objection = () => replica.Node.Features.Select(feature => feature.Unreadiness(replica.Node)).OfType<string>().FirstOrDefault(),
    };

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
