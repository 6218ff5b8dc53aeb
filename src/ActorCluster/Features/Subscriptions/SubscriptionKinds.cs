using ActorCluster.Core;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;

namespace ActorCluster.Modules;

/// <summary>Topics that start or signal workflows. One kind carries all their operations.</summary>
internal sealed class SubscriptionKinds : IOperationSet
{
    private const int SubscriptionKind = 1551;

    public IEnumerable<OperationKind> Kinds =>
    [
        new HandCodedKind<SubscriptionOperation>(SubscriptionKind, SubscriptionCoding.Decode)
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = operation => operation switch
            {
                PutSubscription put => new() { Topic = put.Topic, Group = (put.Topic, put.Group) },
                HandOverEvents => new() { NeedsHeap = true },
                _ => default,
            },
        },
    ];

    public static Machine.Wire.Operation ToWire(SubscriptionOperation operation) =>
        LogFormat.OperationOf(SubscriptionKind, SubscriptionCoding.Encode(operation).Span);

    public Machine.Wire.OperationResult? Encode(OperationResult result) => null;
}
