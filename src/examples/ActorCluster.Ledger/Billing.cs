using ActorCluster.Client;

namespace ActorCluster.Ledger;

/// <summary>The ledger's copy of the one event of the shop that it needs.</summary>
[Topic("orders")]
internal sealed record OrderPlaced(string Customer, long Total);

/// <summary>If another order changes the account first, the handler runs again. So no account is overdrawn.</summary>
internal sealed class Billing(IAggregateStore<Account> accounts) : ITopicHandler<OrderPlaced>
{
    public async Task HandleAsync(TopicEvent<OrderPlaced> order, CancellationToken stop)
    {
        var (customer, total) = order.Data;
        var account = await accounts.LoadAsync(customer, stop);
        IAccountEvent outcome = account.State?.Balance >= total ? new Charged(order.Key, total) : new ChargeDeclined(order.Key, total);
        order.Commit.Append(account, outcome);
    }
}
