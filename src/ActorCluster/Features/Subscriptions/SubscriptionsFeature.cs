using ActorCluster.Core.Subscriptions;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Modules;
using ActorCluster.Workflows;

namespace ActorCluster.Subscriptions;

/// <summary>Topics that start or signal workflows.</summary>
internal sealed class SubscriptionsFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [new SubscriptionKinds()];

    public override void Start(Replica replica)
    {
        var scope = replica.Scope;
        var member = new SubscriptionMember(
            replica.TopicService.Calls, replica.WorkflowService.CheckPayload, () => replica.View.Auth.Current.State);
        var actor = scope.ActorOf(SubscriptionsActor.Props(member), SubscriptionsActor.Name);
        scope.Events.Subscribe(actor, typeof(LeadershipChanged));
        scope.Events.Subscribe(actor, typeof(SubscriptionsTouched));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
