extern alias Template;

using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using ShopTables = Template::ActorCluster.TemplateShop.ShopTables;

namespace ActorCluster.MultiNode.Tests.Breakers;

public sealed class GuardedActivityTests
{
    private const int Orders = 30;

    [Fact]
    public async Task A_circuit_opens_at_a_follower_and_the_orders_are_paid_after_the_leader_has_died()
    {
        await using var cluster = await LocalCluster.StartAsync(restart: false);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.First(node => node.Name != leader.Name);
        var bank = new SwitchedBank();
        using var shop = await new HostBuilder().ConfigureServices(services =>
        {
            services.AddActorClusterClient($"{follower.Client}");
            ShopTables.AddLocalOrders(services, Path.Combine(cluster.Layout.DataDirectory, "tables"));
            services.AddSingleton<Template::Bank>(bank);
        }).StartAsync();
        await using var scope = shop.Services.CreateAsyncScope();
        foreach (var id in Enumerable.Range(1, Orders))
        {
            await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync($"{id}", new("tea", 5));
        }

        var breakers = shop.Services.GetRequiredService<IActorCluster>().Breakers;
        var open = await Eventually.GetAsync("the breaker is open", async () =>
            (await breakers.ListAsync()).Breakers.FirstOrDefault(each => each.State == BreakerPosition.Open));
        Assert.Equal(($"{follower.Name}", "System.IO.IOException: down"), (open.Node, open.Reason));

        await LocalCluster.KillAsync(leader);
        bank.IsDown = false;
        await Eventually.HoldsAsync("all orders are charged", () => bank.Charges.Count == Orders);
        await shop.StopAsync();
    }

    private sealed class SwitchedBank : Template::Bank
    {
        public bool IsDown { get; set; } = true;

        public override Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop) =>
            IsDown ? throw new IOException("down") : base.ChargeAsync(idempotencyKey, total, stop);
    }
}
