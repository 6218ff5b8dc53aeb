using ActorCluster.Workflows;
using Microsoft.DurableTask;

public record Bill(string OrderId, uint Total);

/// <summary>After a crash, a workflow continues where it was. The order ends paid, or else the bank keeps nothing.</summary>
public class Payment : TaskOrchestrator<Bill, bool>
{
    /// <summary>A call that fails may have had its effect, so only the bank's response ends the attempts.</summary>
    private static readonly TaskOptions UntilAnswered = TaskOptions.FromRetryPolicy(
        new(int.MaxValue, TimeSpan.FromSeconds(1), backoffCoefficient: 1.2, maxRetryInterval: TimeSpan.FromMinutes(5)));

    /// <summary>The ID allows one payment for each order.</summary>
    public static string IdFor(string orderId) => $"payment-{orderId}";

    public override Task<bool> RunAsync(TaskOrchestrationContext context, Bill bill) => context.WithCompensationAsync(async undo =>
    {
        undo.Add($"cancel order {bill.OrderId}", () => EndAsync(context, bill, Order.Cancel));
        var isCharged = await context.Activity<Charge>().CallAsync(bill, UntilAnswered);
        return await EndAsync(context, bill, order => Order.Settle(order, isCharged));
    });

    /// <summary>The order may have changed while the bank worked, so its state decides about the money.</summary>
    private static async Task<bool> EndAsync(TaskOrchestrationContext context, Bill bill, Func<Order?, IOrderEvent[]> decide)
    {
        var status = await context.UpdateAsync(bill.OrderId, decide, order => order?.Status);
        if (status == "canceled")
        {
            await context.Activity<Refund>().CallAsync(bill, UntilAnswered);
        }

        return status == "paid";
    }
}

/// <summary>
/// An activity can run twice, and a restore can repeat a whole payment. Only the order's own ID stays the same through both. Pass any
/// generated key here, and the test finds the double charge.
/// </summary>
public class Charge(Bank bank) : TaskActivity<Bill, bool>
{
    public override Task<bool> RunAsync(TaskActivityContext context, Bill bill) =>
        bank.ChargeAsync(idempotencyKey: bill.OrderId, bill.Total, context.GetCancellationToken());
}

public class Refund(Bank bank) : TaskActivity<Bill, bool>
{
    public override Task<bool> RunAsync(TaskActivityContext context, Bill bill) =>
        bank.RefundAsync(bill.OrderId, context.GetCancellationToken());
}
