using ActorCluster.Client;

namespace ActorCluster.Benchmarks.Orders;

[Topic("orders")]
public interface IOrderEvent;

public sealed record OrderPlaced(string Item, uint Total) : IOrderEvent;

public sealed record OrderPaid : IOrderEvent;

/// <summary>The aggregate of the project template, and its row.</summary>
public sealed record Order(string Id, string Item, uint Total, string Status)
{
    public static Order Create(OrderPlaced placed) => new("", placed.Item, placed.Total, "placed");

    public Order Apply(OrderPaid paid) => this with { Status = "paid" };
}
