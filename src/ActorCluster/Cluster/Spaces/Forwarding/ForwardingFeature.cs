using ActorCluster.Core.Spaces;
using ActorCluster.Events;
using ActorCluster.Routing;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Forwarding;

/// <summary>Copies the events of a topic from one space into another.</summary>
internal sealed class ForwardingFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            replica.Node.Offer(RelayProtocol.Events, source => new ForwardSource(source.TopicService, source.Settings.Requests).ServeAsync);
        }

        Forwarder.FollowRules(replica.Background, replica, key => new(replica, SpaceOf(replica), SourcesOf(replica), replica.Time, key));
    }

    public override void Declare(RouteTable routes) => ForwardsApi.Declare(routes.Http(
        RouteScope.Space, replica => new ForwardsApi(replica, SpaceOf(replica), replica.Node.Plan, SourcesOf(replica), replica.Time)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    private static string SpaceOf(Replica replica) => replica.Group.Space ?? Space.Default;

    private static ForwardCalls SourcesOf(Replica replica) => new(replica.Node.Plan, replica.Node.SpaceAccess);
}
