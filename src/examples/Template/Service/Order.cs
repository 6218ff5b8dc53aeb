using ActorCluster.Client;

[Topic("orders")]
public interface IOrderEvent;

public record OrderPlaced(string Item, uint Total) : IOrderEvent;
public record OrderPaid : IOrderEvent;
public record OrderDeclined : IOrderEvent;
public record OrderCanceled : IOrderEvent;

/// <summary>A refusal: the order's state forbids the request. Any exception that is not declared as one counts as a bug.</summary>
public class OrderRefusedException(string message) : Exception(message);

/// <summary>The state of one order's events, and its row in the table. The ID is set to the stream's key.</summary>
public record Order(string Id, string Item, uint Total, string Status)
{
    public static Order Create(OrderPlaced placed) => new("", placed.Item, placed.Total, "placed");

    public Order Apply(OrderPaid paid) => this with { Status = "paid" };

    public Order Apply(OrderDeclined declined) => this with { Status = "declined" };

    public Order Apply(OrderCanceled canceled) => this with { Status = "canceled" };

    // A decision turns the current state into new events. Only decisions change an order, in a request, a handler or a workflow.
    public static IOrderEvent[] Cancel(Order? order) => order?.Status == "placed" ? [new OrderCanceled()] : [];

    public static IOrderEvent[] Settle(Order? order, bool isCharged) =>
        order?.Status == "placed" ? [isCharged ? new OrderPaid() : new OrderDeclined()] : [];
}
