using ActorCluster.AppTables;
using ActorCluster.Routing;
using ActorCluster.Serving;

namespace ActorCluster.Timelines;

/// <summary>Shows the causes and effects of an event or a workflow. The rules store the links as they apply each commit.</summary>
internal sealed class TimelinesFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
    }

    public override void Declare(RouteTable routes) => TimelinesApi.Declare(routes.Http(RouteScope.Space, replica =>
        new TimelinesApi(replica, replica.Gate, () => replica.KnownTables, replica.Settings.TraceUrl)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
