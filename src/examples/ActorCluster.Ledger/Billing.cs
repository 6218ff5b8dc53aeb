using ActorCluster.Client;

namespace ActorCluster.Ledger;

/// <summary>The ledger's copy of the one event of the shop that it needs.</summary>
[Topic("orders")]
internal sealed record OrderPlaced(string Customer, long Total);

/// <summary>If another order changes the account first, the handler runs again. So no account is overdrawn.</summary>
internal sealed class Billing(IKeysClient keys) : ITopicHandler<OrderPlaced>
{
    public async Task HandleAsync(TopicEvent<OrderPlaced> order, CancellationToken stop)
    {
        // A group that is renamed or sent back gets old orders too.
        var receipt = $"billed/{order.Key}";
        if (await keys.GetAsync(receipt, cancellationToken: stop) is not null)
        {
            return;
        }

        var (customer, total) = order.Data;
        order.Commit.IfMissing(receipt).Put(receipt, customer);
        await order.Commit.UpdateAsync<Account>(customer, account =>
            [account?.Balance >= total ? new Charged(order.Key, total) : new ChargeDeclined(order.Key, total)]);
    }
}
