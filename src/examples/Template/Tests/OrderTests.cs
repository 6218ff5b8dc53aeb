using ActorCluster.Client;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

public sealed class OrderTests
{
    /// <summary>A decision is a plain function, so its test needs no host.</summary>
    [Fact]
    public void A_paid_order_cannot_be_canceled() => Assert.Empty(Order.Cancel(new("1", "tea", 5, "paid")));

    /// <summary>Each seed repeats other activities and requests, and loses other responses.</summary>
    [Fact]
    public Task An_order_is_charged_once_under_faults() => FaultMode.RunAsync(async faults =>
    {
        var bank = new Bank();
        await using var host = await StartAsync(bank);
        List<(string Id, OrderPlaced Placed)> requests = [("1", new("tea", 5)), ("2", new("piano", 5000))];

        // The restore loses both orders, but the bank keeps its charges.
        await faults.RepeatAfterRestoreAsync(host, async () =>
        {
            await using var scope = host.Services.CreateAsyncScope();
            var orders = scope.ServiceProvider.GetRequiredService<OrderService>();
            foreach (var (id, placed) in requests)
            {
                Assert.True(await faults.RetryAsync(() => orders.PlaceAsync(id, placed)));
            }

            await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));

            Assert.Equal([new("1", "tea", 5, "paid"), new("2", "piano", 5000, "declined")], await orders.ListAsync());
            Assert.Equal(5u, Assert.Single(bank.Charges.Values));
            requests.Reverse();   // callers come back in any order, so the events get other offsets
        });
    }, seeds: 5);

    [Fact]
    public Task A_cancel_that_races_the_charge_leaves_the_bank_nothing() => FaultMode.RunAsync(async faults =>
    {
        var bank = new SlowBank();
        await using var host = await StartAsync(bank);
        await using var scope = host.Services.CreateAsyncScope();
        var orders = scope.ServiceProvider.GetRequiredService<OrderService>();
        var store = host.Services.GetRequiredService<IAggregateStore<Order>>();
        foreach (var id in new[] { "1", "2", "3" })
        {
            await faults.RetryAsync(() => orders.PlaceAsync(id, new("tea", 5)));
        }

        // The bank has the money of all three. The cancel of order 1 stops its payment, but the payment of order 2 is not told.
        await bank.HasCharged.Task;
        await faults.RetryAsync(() => orders.CancelAsync("1"));
        await faults.RetryAsync(() => store.UpdateAsync("2", Order.Cancel));
        bank.MayRespond.SetResult();
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));

        await Assert.ThrowsAsync<OrderRefusedException>(() => orders.CancelAsync("3"));
        Assert.Equal(["canceled", "canceled", "paid"], (await orders.ListAsync()).Select(order => order.Status));
        Assert.Equal(["3"], bank.Charges.Keys);
    }, seeds: 5);

    private static Task<ActorClusterTestHost> StartAsync(Bank bank) => ActorClusterTestHost.StartAsync(services =>
    {
        services.AddOrders();
        services.AddSingleton(bank);
    });

    /// <summary>Takes the money of three orders, and responds when the test says so.</summary>
    private sealed class SlowBank : Bank
    {
        public TaskCompletionSource HasCharged { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayRespond { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
        {
            var isAccepted = await base.ChargeAsync(idempotencyKey, total, stop);
            if (Charges.Count == 3)
            {
                HasCharged.TrySetResult();
            }

            await MayRespond.Task;
            return isAccepted;
        }
    }
}
