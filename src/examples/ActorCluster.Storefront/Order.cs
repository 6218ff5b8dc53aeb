using ActorCluster.Client;

namespace ActorCluster.Storefront;

[Topic("orders")]
internal interface IOrderEvent;

internal sealed record OrderPlaced(string Customer, long Total) : IOrderEvent;
internal sealed record OrderPaid : IOrderEvent;
internal sealed record OrderRejected : IOrderEvent;

internal enum OrderStatus
{
    Open,
    Paid,
    Rejected,
}

internal sealed record Order(string Customer, long Total, OrderStatus Status)
{
    public static Order Create(OrderPlaced placed) => new(placed.Customer, placed.Total, OrderStatus.Open);

    public Order Apply(OrderPaid paid) => this with { Status = OrderStatus.Paid };

    public Order Apply(OrderRejected rejected) => this with { Status = OrderStatus.Rejected };

    public static IOrderEvent[] Settle(Order? order, IOrderEvent outcome) => order?.Status == OrderStatus.Open ? [outcome] : [];
}
