using ActorCluster.Background;
using ActorCluster.Http.Routing;
using Akka.Event;

namespace ActorCluster;

/// <summary>Health checks, metrics, and the reports that members give each other.</summary>
internal sealed class StatusFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        new MemberReports(replica).Answer();
        if (replica is { IsDefault: true, IsSimulated: false })
        {
            // The metrics appear once the node serves, or once its start has taken so long that an operator should know.
            var publishing = BackgroundTask.Once("the publishing of metrics", TaskRole.ServingReplica, replica.Metrics.Publish);
            replica.Background.Add(publishing);
            replica.Background.Add(publishing with { Role = TaskRole.Replica, First = NextRun.After(TimeSpan.FromSeconds(5)) });

            // The default space's warnings include those of the others.
            var lasting = new LastingWarnings();
            replica.Background.Add(BackgroundTask.Every(TimeSpan.FromSeconds(2), "the logging of warnings", TaskRole.Replica, () =>
                lasting.Check(replica.Warnings(withCauses: true)).ForEach(text => replica.Scope.Log.Warning("Unresolved: {0}", text))));
        }
    }

    public override void Declare(RouteTable routes) => Http.HealthApi.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
