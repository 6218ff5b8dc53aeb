using ActorCluster.Events;
using ActorCluster.Routing;
using ActorCluster.Workflows;

namespace ActorCluster.Subscriptions;

/// <summary>Topics that start or signal workflows.</summary>
internal sealed class SubscriptionsFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new SubscriptionKinds()];

    public override void Start(Replica replica)
    {
        var member = new SubscriptionMember(replica, replica.TopicService.Calls, replica.WorkflowService.CheckPayload, replica.View.Auth);
        replica.Services.Add(member).Start(replica.Background);
    }

    public override void Declare(RouteTable routes) =>
        SubscriptionsApi.Declare(routes.Http(RouteScope.Space, replica => new SubscriptionsApi(replica, replica.Time)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) =>
        replica.Services.Get<SubscriptionMember>().Warnings(withCauses);
}
