using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;

namespace ActorCluster.Billing;

/// <summary>How the bank treats a customer's card.</summary>
public enum Card
{
    /// <summary>The webhook arrives before the bank has responded to the charge.</summary>
    Instant,

    /// <summary>It arrives after four days, between two attempts.</summary>
    Slow,

    /// <summary>It arrives after twelve days, when the customer is suspended.</summary>
    Late,

    /// <summary>Like <see cref="Instant"/>, but each sixth invoice is declined.</summary>
    Shaky,
}

public sealed record Collection(Bill Bill, int Attempt, TimeSpan Day);

/// <summary>An activity runs at least once, and dunning repeats it. So the invoice is the idempotency key.</summary>
public sealed class Charge(Bank bank) : TaskActivity<Collection, bool>
{
    public override async Task<bool> RunAsync(TaskActivityContext context, Collection collection)
    {
        Console.WriteLine($"charging {collection.Bill.InvoiceId}, attempt {collection.Attempt}");
        await bank.CollectAsync(collection.Bill, collection.Day, context.GetCancellationToken());
        return true;
    }
}

[Topic("billing-bank")]
public sealed record Collected(string PaymentId, decimal Amount);

/// <summary>Stands in for a bank, whose records are keys here. It collects each invoice once, and sends each webhook twice.</summary>
public sealed class Bank(IActorCluster cluster, Accounts accounts) : ITopicHandler<Collected>
{
    public const string Records = "billing/bank/";

    public async Task CollectAsync(Bill bill, TimeSpan day, CancellationToken stop)
    {
        if (bill is { Card: Card.Shaky } && bill.Number % 6 == 0)
        {
            return;
        }

        var collected = new Collected($"payment of {bill.InvoiceId}", bill.Amount);
        var days = bill.Card switch { Card.Slow => 4, Card.Late => 12, _ => 0 };
        try
        {
            await cluster.CommitAsync(
                new AtomicCommit().IfVersion(Records + bill.InvoiceId, 0).PutValue(Records + bill.InvoiceId, bill.Amount)
                    .PublishLater(bill.InvoiceId, collected, (days + 0.1) * day).PublishLater(bill.InvoiceId, collected, (days + 20) * day),
                stop);
        }
        catch (ActorClusterException known) when (known.Code == ErrorCodes.Conflict)
        {
            return;
        }

        if (days == 0)
        {
            await accounts.RecordPaymentAsync(bill.InvoiceId, new(collected.PaymentId, collected.Amount));
        }
    }

    /// <summary>Calls the webhook.</summary>
    public Task HandleAsync(TopicEvent<Collected> collected, CancellationToken stop) =>
        accounts.RecordPaymentAsync(collected.Key, new(collected.Data.PaymentId, collected.Data.Amount));
}
