using ActorCluster.Client;

[Topic("orders")]
public interface IOrderEvent;

public record OrderPlaced(string Item, uint Total) : IOrderEvent;
public record OrderPaid : IOrderEvent;
public record OrderDeclined : IOrderEvent;

/// <summary>The state of one order's events, and its row in the table. The ID is set to the stream's key.</summary>
public record Order(string Id, string Item, uint Total, string Status)
{
    public static Order Create(OrderPlaced placed) => new("", placed.Item, placed.Total, "placed");

    public Order Apply(OrderPaid paid) => this with { Status = "paid" };

    public Order Apply(OrderDeclined declined) => this with { Status = "declined" };
}
