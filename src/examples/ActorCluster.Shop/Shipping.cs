using ActorCluster.Client;

namespace ActorCluster.Shop;

internal sealed record Shipment(string Order, string Item);

/// <summary>Ships each paid order once, although its event may be delivered twice: the key and the event are one commit.</summary>
internal sealed class Shipping(IActorCluster cluster) : ITopicHandler<PaidOrder>
{
    [HandlesEventType("saga.completed")]
    public async Task HandleAsync(TopicEvent<PaidOrder> received, CancellationToken cancellationToken)
    {
        var shipment = new Shipment(received.Data.Id, received.Data.Input.Item);
        var commit = new AtomicCommit()
            .IfMissing($"shipments/{shipment.Order}")
            .PutValue($"shipments/{shipment.Order}", shipment)
            .Publish("shipments", NewEvent.Of("shipped", shipment.Order, shipment));
        try
        {
            await cluster.CommitAsync(commit, cancellationToken);
        }
        catch (ActorClusterException failure) when (failure.Code == ErrorCodes.Conflict)
        {
            // The key exists: an earlier delivery of this event has shipped the order.
        }
    }
}
