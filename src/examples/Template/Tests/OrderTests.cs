using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

public sealed class OrderTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    /// <summary>Each seed repeats other handlers, activities and requests, and loses other responses.</summary>
    [Fact]
    public Task An_order_is_charged_once_under_faults() => FaultMode.RunAsync(async faults =>
    {
        var bank = new Bank();
        await using var host = await ActorClusterTestHost.StartAsync(services =>
        {
            services.AddOrders($"Data Source={Path.Combine(_folder.FullName, Path.GetRandomFileName())};Pooling=false");
            services.AddSingleton(bank);
        });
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
}
