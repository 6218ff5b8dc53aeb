using ActorCluster.MultiNode.Tests.Spaces;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Health;

[Long]
public sealed class WarningTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new() { Count = 3, Settings = "actorcluster { spaces.zone = west, keys.quota-bytes = 1MB }" };

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Quotas_zones_and_missing_replicas_are_warned_of_before_anything_fails()
    {
        var node = _cluster.Nodes[0];
        await _cluster.Client.Spaces.CreateAsync("a", quotaBytes: 500_000);
        await node.WarnsAsync("zone 'west', so an outage of that zone stops the cluster");
        await node.WarnsAsync("space a: a majority of the voters is in zone 'west'");
        Assert.False(node.Warns("quota"));

        await _cluster.Client.Keys.PutAsync("k", new string('x', 900_000));
        await _cluster.Client.InSpace("a").Keys.PutAsync("k", new string('x', 450_000));
        await node.WarnsAsync("the keys take more than 80 %");
        await node.WarnsAsync("more than 80 % of its quota of 500000 bytes");

        await _cluster.Nodes[2].StopAsync();
        await node.WarnsAsync("replicas are missing: this node gets no response from n3");
        Assert.Contains("""actorcluster_members_missing{node="n1"} 1""", await node.GetAsync("/metrics"));

        await _cluster.Nodes[2].StartAsync("actorcluster.spaces.zone = east");
        await _cluster.Nodes[1].StopAsync();
        await _cluster.Nodes[1].StartAsync("actorcluster.spaces.zone = north");
        await Eventually.HoldsAsync("the warnings end", () => !node.Warns("are missing") && !node.Warns("zone"));
    }
}
