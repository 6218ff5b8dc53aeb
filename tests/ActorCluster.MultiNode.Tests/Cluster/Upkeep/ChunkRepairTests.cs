using ActorCluster.Core.Events;
using ActorCluster.Upkeep;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

[Long]
public sealed class ChunkRepairTests
{
    private const string SmallSnapshots = "actorcluster.snapshot.bytes = 512KiB\n";

    [Fact]
    public async Task Fetched_events_do_not_pile_up_in_memory_even_while_no_file_can_be_written()
    {
        await using var cluster = await FilledCluster.StartAsync(3);
        var victim = cluster.Nodes[0];
        await victim.StopAsync();
        await victim.StartAsync($"{SmallSnapshots}actorcluster.repair.automatic = off");
        await victim.Node.WhenServing.WaitAsync(ServedNode.Patience);
        var replica = victim.Node.Replica;
        Array.ForEach(FilledCluster.Files(victim, "events"), File.Delete);
        var bad = await new Scrub(replica.Log.Snapshots, _ => Task.CompletedTask).RunAsync(new(1));
        var obstacle = Directory.CreateDirectory(Path.Combine(replica.Log.Snapshots.Path, "new.events.part"));
        var repair = RepairFeature.ChunkRepairOf(replica);

        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.Empty(await repair.RepairAsync(bad, default));
            await AssertFewInMemoryAsync();
        }

        obstacle.Delete();
        await Eventually.HoldsAsync("all files are replaced", async () => (await repair.RepairAsync(bad, default)).Count == bad.Count);
        await AssertFewInMemoryAsync();
        await Eventually.HoldsAsync("a snapshot is written", () => replica.Maintenance.SnapshotAsync());
        await cluster.AssertHealsAsync();

        async Task AssertFewInMemoryAsync() => Assert.InRange(
            await replica.InspectAsync(state => state.Get<EventStore>().Archive.InMemory().Sum(chunk => chunk.Bytes)), 0, 1 << 20);
    }

    [Fact]
    public async Task Nodes_without_a_state_exchange_more_events_than_they_may_keep_in_memory()
    {
        await using var cluster = await FilledCluster.StartAsync(3);
        await cluster.StopAsync();
        foreach (var (kept, node) in cluster.Nodes.Index())
        {
            FilledCluster.Files(node, "events").Where((_, index) => index != kept).ToList().ForEach(File.Delete);
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync(SmallSnapshots)));

        await cluster.AssertHealsAsync();
    }
}
