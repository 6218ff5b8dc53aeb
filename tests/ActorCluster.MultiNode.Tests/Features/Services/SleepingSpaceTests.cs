using ActorCluster.Client.Administration;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.Services;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Services;

[Long]
public sealed class SleepingSpaceTests : IAsyncLifetime
{
    /// <summary>Two seconds apart, so they span two renewals of a service's claims.</summary>
    private const int Reports = 6;
    private const long AddedAgeMs = 5000;

    private readonly SpaceCluster _cluster = new() { Count = 1, Settings = "actorcluster.spaces.sleep-after = 2s" };

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>One service has a handler, a worker, a table and an outbox in the space. The other has its client there.</summary>
    [Fact]
    public async Task Routine_reports_wake_no_sleeping_space()
    {
        await using var shop = await TenantApplication.StartAsync(_cluster.Endpoints, _cluster.Nodes[0].Folder);
        await shop.AddTenantAsync("t-a");
        await shop.OrderAsync("t-a");
        await shop.AssertBooksAsync("t-a");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient($"Endpoints={_cluster.Endpoints};Space=t-a");
        builder.Services.AddActorClusterService("portal");
        using var portal = builder.Build();
        await portal.StartAsync();
        await _cluster.Client.WaitForServiceAsync("portal", "it works in its space", each => each is { Space: "t-a", State: "working" });
        await _cluster.WhenAsync("t-a", SpaceState.Asleep);

        var board = _cluster.Nodes[0].Node.Replica.ServiceBoard;
        for (var report = 0; report < Reports; report++)
        {
            board.Pass(AddedAgeMs);
            await Eventually.HoldsAsync("both services have reported again", async () =>
            {
                Assert.Equal(SpaceState.Asleep, (await _cluster.FindAsync("t-a")).State);
                return board.All.Count(service => service.Instances is [{ AgeMs: < AddedAgeMs, State: InstanceState.Working }]) == 2;
            });
        }

        Assert.Equal(SpaceState.Asleep, (await _cluster.FindAsync("t-a")).State);
    }
}
