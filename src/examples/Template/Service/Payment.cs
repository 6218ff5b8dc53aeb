using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;

/// <summary>A handler can run twice, but its commit is applied exactly once.</summary>
public class StartPayment(IAggregateStore<Order> orders) : ITopicHandler<OrderPlaced>
{
    public async Task HandleAsync(TopicEvent<OrderPlaced> placed, CancellationToken stop)
    {
        // A group that is renamed or sent back gets old orders too. The workflow's ID allows one payment for each.
        var order = await orders.LoadAsync(placed.Key, stop);
        if (order.State?.Status == "placed")
        {
            placed.Commit.StartWorkflow(nameof(Payment), new Bill(placed.Key, placed.Data.Total), id: $"payment-{placed.Key}");
        }
    }
}

public record Bill(string OrderId, uint Total);

/// <summary>After a crash, a workflow continues where it was.</summary>
public class Payment : TaskOrchestrator<Bill, bool>
{
    /// <summary>A call that fails may have charged, so only the bank's response ends the attempts.</summary>
    private static readonly TaskOptions UntilAnswered = TaskOptions.FromRetryPolicy(
        new(int.MaxValue, TimeSpan.FromSeconds(1), backoffCoefficient: 1.2, maxRetryInterval: TimeSpan.FromMinutes(5)));

    public override async Task<bool> RunAsync(TaskOrchestrationContext context, Bill bill)
    {
        var isPaid = await context.CallActivityAsync<bool>(nameof(Charge), bill, UntilAnswered);
        IOrderEvent outcome = isPaid ? new OrderPaid() : new OrderDeclined();
        await context.CommitLastAsync(new AtomicCommit().Publish(bill.OrderId, outcome));
        return isPaid;
    }
}

/// <summary>
/// An activity can run twice, and a restore can repeat a whole payment. Only the order's own ID stays the same through both. Pass any
/// generated key here, and the test finds the double charge.
/// </summary>
public class Charge(Bank bank) : TaskActivity<Bill, bool>
{
    public override Task<bool> RunAsync(TaskActivityContext context, Bill bill) =>
        bank.ChargeAsync(idempotencyKey: bill.OrderId, bill.Total);
}
