extern alias Template;

using ActorCluster.Client;
using ActorCluster.Testing;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Examples;

/// <summary>The template's commit that begins an order's stream and starts its payment.</summary>
public sealed class PlaceOrderTests : IAsyncLifetime
{
    private readonly Template::Bank _bank = new();
    private ActorClusterTestHost _host = null!;

    public async Task InitializeAsync() => _host = await ActorClusterTestHost.StartAsync(services =>
    {
        Template::Registration.AddOrders(services);
        services.AddSingleton(_bank);
    });

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task Of_concurrent_orders_with_one_id_only_the_stored_one_is_accepted_and_charged()
    {
        foreach (var id in new[] { "1", "2", "a/b %2F é" })
        {
            var totals = Enumerable.Range(0, 8).Select(each => (uint)(1 + (each % 4))).ToList();
            var areAccepted = await Task.WhenAll(totals.Select(total => Task.Run(() => PlaceAsync(id, total))));
            await PayAsync(id);

            var order = await LoadAsync(id);
            Assert.Equal(totals.Select(total => total == order!.Total), areAccepted);
            Assert.Equal(("paid", _bank.Charges[id]), (order!.Status, order.Total));
        }
    }

    [Fact]
    public async Task A_forgotten_order_can_be_placed_again_unless_its_payment_is_left()
    {
        foreach (var id in new[] { "whole", "erased" })
        {
            await PlaceAsync(id, 5);
            await PayAsync(id);
        }

        await _host.Cluster.CommitAsync(new AtomicCommit().Forget<Template::Order>("whole", ["payment-whole"]));
        await _host.Services.GetRequiredService<IAggregateStore<Template::Order>>().EraseAsync("erased");

        Assert.True(await PlaceAsync("whole", 7));
        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => PlaceAsync("erased", 7));

        await PayAsync("whole");
        Assert.Equal(new("whole", "tea", 7, "paid"), await LoadAsync("whole"));
        Assert.Contains("payment-erased", refusal.Message);
        Assert.Null(await LoadAsync("erased"));
        Assert.Equal(5u, _bank.Charges["erased"]);
    }

    [Fact]
    public async Task A_commit_begins_a_stream_once_and_only_with_an_event()
    {
        var placed = new Template::OrderPlaced("tea", 5);

        Assert.Equal((true, false), await _host.Cluster.CommitAsync(async commit =>
            (await commit.TryCreateAsync<Template::Order>("1", placed), await commit.TryCreateAsync<Template::Order>("1", placed))));
        await Assert.ThrowsAsync<ArgumentException>(() => _host.Cluster.CommitAsync(commit => commit.TryCreateAsync<Template::Order>("2")));
    }

    private async Task<bool> PlaceAsync(string id, uint total)
    {
        await using var scope = _host.Services.CreateAsyncScope();
        return await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync(id, new("tea", total));
    }

    private Task<OrchestrationMetadata> PayAsync(string id) =>
        _host.Services.GetRequiredService<DurableTaskClient>().WaitForInstanceCompletionAsync($"payment-{id}");

    private Task<Template::Order?> LoadAsync(string id) => _host.Cluster.CommitAsync(commit => commit.LoadAsync<Template::Order>(id));
}
