using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Spaces;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

[Long]
public sealed class SpaceReadinessTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new() { Count = 3, Settings = "actorcluster.spaces.sleep-after = 2s" };

    private IActorCluster Acme => _cluster.Client.InSpace("acme");

    public async Task InitializeAsync()
    {
        await _cluster.InitializeAsync();
        await _cluster.Client.Spaces.CreateAsync("acme");
        await Acme.Keys.PutAsync("k", "1");
    }

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_replica_that_has_slept_through_writes_catches_up_before_its_node_is_ready()
    {
        var node = _cluster.Nodes[0];
        await Eventually.HoldsAsync("the replica sleeps", () => node.Node.Replica.Node.HostedSpaces.All.Single().Folder.IsAsleep);
        await node.StopAsync();
        await Acme.Keys.PutAsync("missed", "1");
        await _cluster.WhenAsync("acme", SpaceState.Asleep);
        var applied = _cluster.Nodes[1].Node.Replica.Node.HostedSpaces.All.Single().Applied;
        await node.StartAsync();

        await WhenReadyAsync(node);

        Assert.InRange(node.Node.Replica.Node.HostedSpaces.All.Single().Applied, applied, long.MaxValue);
    }

    [Fact]
    public async Task A_lost_space_keeps_no_node_out_of_service()
    {
        await Task.WhenAll(_cluster.Nodes.Select(node => node.StopAsync()));
        foreach (var node in _cluster.Nodes.Skip(1))
        {
            Directory.Delete(SpaceCluster.FoldersOf(node, "acme").Single(), recursive: true);
        }

        await Task.WhenAll(_cluster.Nodes.Select(node => node.StartAsync()));

        await _cluster.WhenAsync("acme", SpaceState.Unavailable);
        await Task.WhenAll(_cluster.Nodes.Select(WhenReadyAsync));
    }

    private static Task WhenReadyAsync(ServedNode node) =>
        Eventually.HoldsAsync($"{node.Node.Name} is ready", () => ReplacedVolumesTests.IsReadyAsync(node.Http));
}
