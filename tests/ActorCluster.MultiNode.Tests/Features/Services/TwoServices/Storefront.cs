using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.MultiNode.Tests.Services.TwoServices;

/// <summary>Takes orders, and settles each when the <see cref="Ledger"/> has charged or declined it.</summary>
internal static class Storefront
{
    public const string Command = "storefront";

    public static Task<int> RunAsync(string endpoints) => TenantService.RunAsync<Order, Settlement>(Command, endpoints, routes =>
    {
        routes.MapPost("/orders/{id}", (string id, string customer, long total, IAggregateStore<Order> orders) =>
            orders.UpdateAsync(id, order => order is null ? [new OrderPlaced(customer, total)] : []));
        routes.MapGet("/sales", async (TenantDb<Order> db, DbProjections<TenantDb<Order>> tables, CancellationToken stop) =>
        {
            await tables.WaitAsync<Order>(stop);
            return await db.Rows.GroupBy(order => order.Customer).OrderBy(orders => orders.Key).Select(orders => new
            {
                Customer = orders.Key,
                Paid = orders.Where(order => order.Status == OrderStatus.Paid).Sum(order => order.Total),
                Rejected = orders.Count(order => order.Status == OrderStatus.Rejected),
                Open = orders.Count(order => order.Status == OrderStatus.Open),
            }).ToListAsync(stop);
        });
    });

    [Topic("orders")]
    internal interface IOrderEvent;

    internal sealed record OrderPlaced(string Customer, long Total) : IOrderEvent;
    internal sealed record OrderSettled(OrderStatus Status) : IOrderEvent;

    /// <summary>A copy of the ledger's events, which lacks one class and the amounts.</summary>
    [Topic("accounts")]
    internal interface IAccountEvent;

    internal sealed record Charged(string OrderId) : IAccountEvent;
    internal sealed record ChargeDeclined(string OrderId) : IAccountEvent;

    internal enum OrderStatus
    {
        Open,
        Paid,
        Rejected,
    }

    internal sealed record Order(string Customer, long Total, OrderStatus Status)
    {
        public static Order Create(OrderPlaced placed) => new(placed.Customer, placed.Total, OrderStatus.Open);

        public Order Apply(OrderSettled settled) => this with { Status = settled.Status };
    }

    internal sealed class Settlement : ITopicHandler<Charged>, ITopicHandler<ChargeDeclined>
    {
        public Task HandleAsync(TopicEvent<Charged> charged, CancellationToken stop) =>
            charged.Commit.UpdateAsync<Order>(charged.Data.OrderId, _ => [new OrderSettled(OrderStatus.Paid)]);

        public Task HandleAsync(TopicEvent<ChargeDeclined> declined, CancellationToken stop) =>
            declined.Commit.UpdateAsync<Order>(declined.Data.OrderId, _ => [new OrderSettled(OrderStatus.Rejected)]);
    }
}
