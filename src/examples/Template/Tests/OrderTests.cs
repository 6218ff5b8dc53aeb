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
        var database = Path.Combine(_folder.FullName, $"{faults.Seed}.db");
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            services.AddOrders($"Data Source={database};Pooling=false"));
        await using var scope = host.Services.CreateAsyncScope();
        var orders = scope.ServiceProvider.GetRequiredService<OrderService>();

        Assert.True(await faults.RetryAsync(() => orders.PlaceAsync("1", new("tea", 5))));
        Assert.True(await faults.RetryAsync(() => orders.PlaceAsync("2", new("piano", 5000))));
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal([new("1", "tea", 5, "paid"), new("2", "piano", 5000, "declined")], await orders.ListAsync());
        Assert.Equal(5u, Assert.Single(host.Services.GetRequiredService<Bank>().Charges.Values));
    }, seeds: 5);
}
