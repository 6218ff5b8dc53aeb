using JasperFx.Events;
using Marten;
using Marten.Events.Aggregation;

namespace ActorCluster.WolverineShop;

// The peer's application code. Wolverine generates code that calls these types, so they are public.
public sealed record PlaceOrder(string Id, OrderPlaced Placed);

public sealed record ChargeOrder(string Id, uint Total);

public sealed record OrderCharged(string Id, bool IsPaid);

public sealed record OrderDocument(string Id, string Item, uint Total, string Status, long Events)
{
    /// <summary>The state that the template's decisions take.</summary>
    public Order ToOrder() => new(Id, Item, Total, Status);
}

/// <summary>The template's workflow. Its start, the bank's response and the outcome are each stored before the next step.</summary>
public sealed class PaymentSaga : Wolverine.Saga
{
    public string Id { get; set; } = "";

    /// <summary>One transaction starts the stream and the saga, and puts the charge into the durable queue.</summary>
    public static (PaymentSaga Saga, ChargeOrder Next) Start(PlaceOrder command, IDocumentSession session)
    {
        session.Events.StartStream<OrderDocument>(command.Id, command.Placed);
        return (new() { Id = command.Id }, new(command.Id, command.Placed.Total));
    }

    public async Task Handle(OrderCharged charged, IDocumentSession session)
    {
        var stream = await session.Events.FetchForWriting<OrderDocument>(Id);
        stream.AppendMany(Order.Settle(stream.Aggregate?.ToOrder(), charged.IsPaid).Cast<object>());
        MarkCompleted();
    }
}

public static class ChargeOrderHandler
{
    public static async Task<OrderCharged> Handle(ChargeOrder command, Bank bank) =>
        new(command.Id, await bank.ChargeAsync(idempotencyKey: command.Id, command.Total, CancellationToken.None));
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
