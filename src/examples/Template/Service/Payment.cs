using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;

/// <summary>A handler can run twice, but its commit is applied exactly once.</summary>
public class StartPayment : ITopicHandler<OrderPlaced>
{
    public async Task HandleAsync(TopicEvent<OrderPlaced> placed, CancellationToken stop) =>
        placed.Commit.StartWorkflow(nameof(Payment), new Bill(placed.Key, placed.Data.Total));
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

/// <summary>An activity can run twice. Pass a random key here, and the test finds the double charge.</summary>
public class Charge(Bank bank) : TaskActivity<Bill, bool>
{
    public override Task<bool> RunAsync(TaskActivityContext context, Bill bill) =>
        bank.ChargeAsync(idempotencyKey: context.InstanceId, bill.Total);
}
