using ActorCluster.Client;

namespace ActorCluster.Storefront;

/// <summary>The shop's copy of the ledger's events, with only the classes and members that it needs.</summary>
[Topic("accounts")]
internal interface IAccountEvent;

internal sealed record Charged(string OrderId) : IAccountEvent;
internal sealed record ChargeDeclined(string OrderId) : IAccountEvent;

internal sealed class Settlement : ITopicHandler<Charged>, ITopicHandler<ChargeDeclined>
{
    public async Task HandleAsync(TopicEvent<Charged> charged, CancellationToken stop) =>
        charged.Commit.Publish(charged.Data.OrderId, new OrderPaid());

    public async Task HandleAsync(TopicEvent<ChargeDeclined> declined, CancellationToken stop) =>
        declined.Commit.Publish(declined.Data.OrderId, new OrderRejected());
}
