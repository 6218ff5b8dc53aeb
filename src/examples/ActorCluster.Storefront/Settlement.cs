using ActorCluster.Client;

namespace ActorCluster.Storefront;

/// <summary>The shop's copy of the ledger's events, with only the classes and members that it needs.</summary>
[Topic("accounts")]
internal interface IAccountEvent;

internal sealed record Charged(string OrderId) : IAccountEvent;
internal sealed record ChargeDeclined(string OrderId) : IAccountEvent;

internal sealed class Settlement : ITopicHandler<Charged>, ITopicHandler<ChargeDeclined>
{
    public Task HandleAsync(TopicEvent<Charged> charged, CancellationToken stop) =>
        charged.Commit.UpdateAsync<Order>(charged.Data.OrderId, order => Order.Settle(order, new OrderPaid()));

    public Task HandleAsync(TopicEvent<ChargeDeclined> declined, CancellationToken stop) =>
        declined.Commit.UpdateAsync<Order>(declined.Data.OrderId, order => Order.Settle(order, new OrderRejected()));
}
