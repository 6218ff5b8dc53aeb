using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;

namespace ActorCluster.Billing;

internal sealed record Order(string[] Items, string Card, TimeSpan Month);

/// <summary>
/// Reserves each item of an order, and charges for them for 24 months. If an item is sold out or the card is declined, the items go back
/// to the warehouse. The months that were paid stay paid.
/// </summary>
internal sealed class Subscription : TaskOrchestrator<Order, decimal>
{
    public const int Months = 24;
    public const string Ledger = "billing-ledger";
    public const string Accounts = "billing/accounts/";

    private const decimal RatePerItem = 9.90m;

    private static readonly TaskOptions Retry =
        TaskOptions.FromRetryPolicy(new RetryPolicy(20, TimeSpan.FromSeconds(1), 2, maxRetryInterval: TimeSpan.FromMinutes(1)));

    public override Task<decimal> RunAsync(TaskOrchestrationContext context, Order order) => context.WithCompensationAsync(async undo =>
    {
        foreach (var item in order.Items)
        {
            undo.Add($"release {item}", () => context.CallActivityAsync(nameof(Release), item));
            if (!await context.CallActivityAsync<bool>(nameof(Reserve), item, Retry))
            {
                throw new InvalidOperationException($"{item} is sold out");
            }
        }

        var paid = 0m;
        for (var month = 1; month <= Months; month++)
        {
            await context.CreateTimer(order.Month, CancellationToken.None);
            var payment = new Payment(order.Card, month, RatePerItem * order.Items.Length);
            if (!await context.CallActivityAsync<bool>(nameof(Charge), payment, Retry.WithBreaker("bank")))
            {
                throw new InvalidOperationException($"the card was declined in month {month}");
            }

            // Unlike an activity, a commit happens exactly once, so the event needs no message ID.
            paid += payment.Amount;
            await context.CommitAsync(new AtomicCommit()
                .PutValue(Accounts + context.InstanceId, paid)
                .Publish(context.InstanceId, payment));
        }

        return paid;
    });
}
