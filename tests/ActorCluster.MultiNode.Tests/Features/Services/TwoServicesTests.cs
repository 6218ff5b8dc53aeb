using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Services.TwoServices;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Services;

/// <summary>
/// Two services that share no event class and no database. Both tenants have the same customers and order IDs, but other prices.
/// </summary>
[Long]
[Collection(nameof(RunsAlone))]
public sealed class TwoServicesTests(ITestOutputHelper output) : IDisposable
{
    private const int Deposit = 100;
    private const int OrdersPerKill = 5;

    private static readonly string[] Customers = ["ann", "bob"];
    private static readonly (string Name, int Price)[] Tenants = [("a", 6), ("b", 7)];

    private readonly ConcurrentQueue<string?> _log = [];

    public void Dispose() => output.WriteLine(string.Join('\n', _log.Where(line => line?.Contains("   at ") == false).TakeLast(100)));

    [Fact]
    public async Task The_books_are_exact_after_kills_of_both_services_and_the_leader()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var endpoints = string.Join(',', cluster.Nodes.Select(node => node.Client));
        using var client = new ActorClusterClient(endpoints, retryFor: TimeSpan.FromMinutes(1));
        await Task.WhenAll(Tenants.Select(tenant => client.Spaces.CreateAsync($"tenant-{tenant.Name}")));
        using var shop = new ServiceProcess(Storefront.Command, endpoints, _log);
        using var ledger = new ServiceProcess(Ledger.Command, endpoints, _log);
        shop.Restart();
        ledger.Restart();
        await Task.WhenAll(
            from tenant in Tenants
            from customer in Customers
            select ledger.PostAsync($"/{tenant.Name}/accounts/{customer}/deposits/1?amount={Deposit}"));

        Func<Task>[] kills =
        [
            async () => await LocalCluster.KillAsync(await cluster.LeaderAsync()),
            () => Task.Run(ledger.Restart),
            () => Task.Run(shop.Restart),
            () => Task.Run(ledger.Restart),
        ];
        foreach (var (round, kill) in kills.Index())
        {
            var before = await BookingsAsync(client);
            var ordering = OrderAsync(shop, round);
            await Eventually.HoldsAsync("the ledger is at work", async () => await BookingsAsync(client) > before);
            await kill();
            await ordering;
        }

        await Assert.AllAsync(Tenants, async tenant =>
        {
            await Eventually.HoldsAsync("no order is open", async () =>
                (await shop.GetAsync<Sales[]>($"/{tenant.Name}/sales")).All(sales => sales.Open == 0));
            var spent = Deposit / tenant.Price * tenant.Price;
            var rejected = (kills.Length * OrdersPerKill) - (Deposit / tenant.Price);
            Assert.Equal(
                Customers.Select(customer => new Sales(customer, spent, rejected, Open: 0)),
                await shop.GetAsync<Sales[]>($"/{tenant.Name}/sales"));
            Assert.Equal(
                Customers.Select(customer => new Account(customer, Deposit - spent, spent, rejected)),
                await ledger.GetAsync<Account[]>($"/{tenant.Name}/accounts"));
        });
    }

    private static Task OrderAsync(ServiceProcess shop, int round) => Task.WhenAll(
        from tenant in Tenants
        from customer in Customers
        from number in Enumerable.Range(round * OrdersPerKill, OrdersPerKill)
        select shop.PostAsync($"/{tenant.Name}/orders/{customer}-{number}?customer={customer}&total={tenant.Price}"));

    private static async Task<long> BookingsAsync(ActorClusterClient client) =>
        (await client.InSpace("tenant-a").Topics.GetAsync("accounts"))!.LastOffset;

    private sealed record Sales(string Customer, long Paid, int Rejected, int Open);

    private sealed record Account(string Id, long Balance, long Spent, int Declined);
}
