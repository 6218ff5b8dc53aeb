using ActorCluster.Events;
using ActorCluster.Modules;
using ActorCluster.Workflows;

namespace ActorCluster.Subscriptions;

/// <summary>Topics that start or signal workflows.</summary>
internal sealed class SubscriptionsFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [new SubscriptionKinds()];

    public override void Start(Replica replica)
    {
        var member = new SubscriptionMember(
            replica.TopicService.Calls, replica.WorkflowService.CheckPayload, () => replica.View.Auth.Current.State);
        member.Start(replica.Background);
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
