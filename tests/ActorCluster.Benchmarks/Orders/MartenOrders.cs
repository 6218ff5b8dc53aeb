using JasperFx.Events;
using Marten.Events.Aggregation;
using Wolverine.Marten;

namespace ActorCluster.Benchmarks.Orders;

// The peer's application code. Wolverine generates code that calls these types, so they are public.
public sealed record PlaceOrder(string Id, OrderPlaced Placed);

public sealed record PayOrder(string Id);

public sealed record OrderDocument(string Id, string Item, uint Total, string Status, long Events);

public static class PlaceOrderHandler
{
    /// <summary>One transaction starts the stream and puts the message into the durable queue. It needs no load.</summary>
    public static (IStartStream Stream, PayOrder Next) Handle(PlaceOrder command) =>
        (MartenOps.StartStream<OrderDocument>(command.Id, command.Placed), new PayOrder(command.Id));
}

public static class PayOrderHandler
{
    [AggregateHandler]
    public static IEnumerable<object> Handle(PayOrder command, OrderDocument order) => order.Status == "placed" ? [new OrderPaid()] : [];
}

public sealed partial class OrderDocuments : SingleStreamProjection<OrderDocument, string>
{
    public override OrderDocument? Evolve(OrderDocument? snapshot, string id, IEvent e) => e.Data switch
    {
        OrderPlaced placed => new(id, placed.Item, placed.Total, "placed", Events: 1),
        OrderPaid when snapshot is not null => snapshot with { Status = "paid", Events = snapshot.Events + 1 },
        _ => snapshot,
    };
}
