using ActorCluster.Client;
using Microsoft.DurableTask;

namespace ActorCluster.Billing;

[Topic(Subscription.Ledger)]
internal sealed record Payment(string Card, int Month, decimal Amount);

/// <summary>
/// Stands in for a bank, whose records are keys here. An activity runs at least once, so the subscription and the month are the
/// idempotency key. A declined card is a result, not an exception: it is not retried, and does not count against the breaker.
/// </summary>
internal sealed class Charge(IKeysClient keys) : TaskActivity<Payment, bool>
{
    public const string Records = "billing/bank/";
    public const string ExpiringCard = "expires after 16 months";

    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(200);

    public override async Task<bool> RunAsync(TaskActivityContext context, Payment payment)
    {
        Console.WriteLine($"{context.InstanceId}: charging month {payment.Month}");
        await Task.Delay(Latency);
        if (payment is { Card: ExpiringCard, Month: > 16 })
        {
            return false;
        }

        await keys.PutValueIfVersionAsync($"{Records}{context.InstanceId}/{payment.Month:00}", payment, version: 0);
        return true;
    }
}
