extern alias Template;

using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Examples;

public sealed class TemplateGroupTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-template-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_renamed_group_pays_no_order_again()
    {
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            Template::Registration.AddOrders(services, $"Data Source={Path.Combine(_folder.FullName, "orders.db")};Pooling=false"));
        await using var scope = host.Services.CreateAsyncScope();
        var orders = scope.ServiceProvider.GetRequiredService<Template::OrderService>();
        Assert.True(await orders.PlaceAsync("1", new("tea", 5)));
        Assert.True(await orders.PlaceAsync("1", new("tea", 5)));
        Assert.False(await orders.PlaceAsync("1", new("tea", 6)));

        // The cluster has purged the old payment, and the bank has forgotten its key.
        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        await Eventually.HoldsAsync("the payment has ended", async () =>
            await workflows.GetInstanceAsync("payment-1") is { IsCompleted: true });
        await workflows.PurgeInstanceAsync("payment-1");
        var charges = host.Services.GetRequiredService<Template::Bank>().Charges;
        Assert.True(charges.TryRemove("1", out _));

        using var renamed = await new HostBuilder().ConfigureServices(services => services.AddActorClusterService("renamed")
            .AddSingleton(host.Cluster).AddAggregate<Template::Order>().AddConsumer<Template::StartPayment>("renamed")).StartAsync();
        await Eventually.HoldsAsync("the new group is done", async () =>
            await host.Cluster.Topics.GetGroupAsync("orders", "renamed") is { Lag: 0, Position: > 0 });
        await renamed.StopAsync();

        Assert.Null(await workflows.GetInstanceAsync("payment-1"));
        Assert.Empty(charges);
        Assert.Equal(0, (await host.Cluster.Topics.GetGroupAsync("orders", "renamed"))!.DeadLetters);
    }
}
