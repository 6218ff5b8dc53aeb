using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Machine;
using static ActorCluster.Operations.OperationCost;

namespace ActorCluster.Subscriptions;

/// <summary>Topics that start or signal workflows. One kind carries all their operations.</summary>
internal sealed class SubscriptionKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<SubscriptionOperation>(LogKind.Subscription, SubscriptionCoding.Decode, CostOf),
    ];

    public AuditedChange? Describe(Core.Operation operation) => null;

    public static Machine.Wire.Operation ToWire(SubscriptionOperation operation) =>
        WireOperations.Of(LogKind.Subscription, SubscriptionCoding.Encode(operation).Span);

    private static OperationCost CostOf(SubscriptionOperation operation) => operation switch
    {
        PutSubscription put => Setup with
        {
            Topic = put.Topic,
            Group = (put.Topic, put.Group),
            Heap = new(HeapKind.Subscriptions, SubscriptionTable.Rows.RowBytes),
        },
        DeliverEvents batch => batch.Events.Any(each => each.Effect is not null)
            ? Data with { Throttling = Throttling.ExemptsCommand }
            : FreesSpace,
        DeleteSubscription => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
