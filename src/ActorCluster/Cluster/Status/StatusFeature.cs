using ActorCluster.Background;

namespace ActorCluster;

/// <summary>Health checks, metrics, and the reports that members give each other.</summary>
internal sealed class StatusFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [];

    public override void Start(Replica replica)
    {
        replica.Scope.OnStop(replica.Services.Add(new NodeMetrics(replica)).Dispose);
        if (!replica.IsSimulated)
        {
            replica.Scope.ActorOf(ReportActor.Props(() => replica), ReportActor.Name);
            replica.Scope.ActorOf(ControlActor.Props(() => replica), ControlActor.Name);
        }

        if (replica is { IsDefault: true, IsSimulated: false })
        {
            // The metrics appear once the node serves, or once its start has taken so long that an operator should know.
            var publishing = BackgroundTask.Once("the publishing of metrics", TaskRole.ServingReplica, replica.Metrics.Publish);
            replica.Background.Add(publishing);
            replica.Background.Add(publishing with { Role = TaskRole.Replica, First = NextRun.After(TimeSpan.FromSeconds(5)) });
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}

internal static class StatusServices
{
    extension(Replica replica)
    {
        public NodeMetrics Metrics => replica.Services.Get<NodeMetrics>();
    }
}
