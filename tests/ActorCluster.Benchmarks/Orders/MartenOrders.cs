using JasperFx.Events;
using Marten;
using Marten.Events.Aggregation;
using Wolverine.Marten;

namespace ActorCluster.Benchmarks.Orders;

// The peer's application code. Wolverine generates code that calls these types, so they are public.
public sealed record PlaceOrder(string Id, OrderPlaced Placed);

public sealed record PayOrder(string Id, uint Total);

public sealed record ChargeOrder(string Id, uint Total);

public sealed record OrderCharged(string Id, bool IsPaid);

public sealed record OrderDocument(string Id, string Item, uint Total, string Status, long Events);

public static class PlaceOrderHandler
{
    /// <summary>One transaction starts the stream and puts the message into the durable queue. It needs no load.</summary>
    public static (IStartStream Stream, PayOrder Next) Handle(PlaceOrder command) =>
        (MartenOps.StartStream<OrderDocument>(command.Id, command.Placed), new PayOrder(command.Id, command.Placed.Total));
}

/// <summary>The template's workflow. Its start, the bank's response and the outcome are each stored before the next step.</summary>
public sealed class PaymentSaga : Wolverine.Saga
{
    public string Id { get; set; } = "";

    public static (PaymentSaga Saga, ChargeOrder Next) Start(PayOrder command) =>
        (new() { Id = command.Id }, new(command.Id, command.Total));

    public void Handle(OrderCharged charged, IDocumentSession session)
    {
        IOrderEvent outcome = charged.IsPaid ? new OrderPaid() : new OrderDeclined();
        session.Events.Append(Id, outcome);
        MarkCompleted();
    }
}

public static class ChargeOrderHandler
{
    public static async Task<OrderCharged> Handle(ChargeOrder command, Bank bank) =>
        new(command.Id, await bank.ChargeAsync(idempotencyKey: command.Id, command.Total));
}

public sealed partial class OrderDocuments : SingleStreamProjection<OrderDocument, string>
{
    public override OrderDocument? Evolve(OrderDocument? snapshot, string id, IEvent e) => e.Data switch
    {
        OrderPlaced placed => new(id, placed.Item, placed.Total, "placed", Events: 1),
        OrderPaid when snapshot is not null => snapshot with { Status = "paid", Events = snapshot.Events + 1 },
        OrderDeclined when snapshot is not null => snapshot with { Status = "declined", Events = snapshot.Events + 1 },
        _ => snapshot,
    };
}
