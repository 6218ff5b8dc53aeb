using ActorCluster.Client.Administration;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

[Long]
public sealed class IdleTenantTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new() { Count = 1, Settings = "actorcluster.spaces.sleep-after = 1s" };

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_served_tenant_sleeps_and_wakes_for_an_order_and_for_its_workflows_timer()
    {
        var folder = _cluster.Nodes[0].Folder;
        await using var first = await TenantApplication.StartAsync(_cluster.Endpoints, folder, bookAfter: TimeSpan.FromSeconds(10));
        await using var second = await TenantApplication.StartAsync(_cluster.Endpoints, folder, bookAfter: TimeSpan.FromSeconds(10));
        await first.AddTenantAsync("t-a");
        await _cluster.WhenAsync("t-a", SpaceState.Asleep);

        await second.OrderAsync("t-a");
        await _cluster.WhenAsync("t-a", SpaceState.Awake);
        await _cluster.WhenAsync("t-a", SpaceState.Asleep);
        await first.AssertBooksAsync("t-a");

        await Eventually.HoldsAsync("it sleeps although its health is checked", async () =>
            await first.ProblemsAsync() == "" && (await _cluster.FindAsync("t-a")).State == SpaceState.Asleep);
    }

    [Fact]
    public async Task An_application_for_one_named_space_serves_that_space_and_no_other()
    {
        await using var shop = await TenantApplication.StartAsync(_cluster.Endpoints, _cluster.Nodes[0].Folder, spaces: "acme");
        await shop.AddTenantAsync("acme-2");
        await shop.AddTenantAsync("acme");

        await shop.OrderAsync("acme");

        await shop.AssertBooksAsync("acme");
        await Assert.ThrowsAsync<InvalidOperationException>(() => shop.OrderAsync("acme-2"));
        Assert.Null(await shop.Cluster.InSpace("acme-2").Topics.GetGroupAsync("orders", "books"));
    }
}
