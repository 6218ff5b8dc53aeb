using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.MultiNode.Tests.Upkeep;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Snapshots;

/// <summary>A node moves a large portable snapshot into RocksDB. The memory engine writes those, as earlier releases did.</summary>
[Long]
public sealed class MigrationTests
{
    private const int Keys = 400;
    private const string Progress = "Loading a snapshot into the store";
    private const string InMemory = "actorcluster { store.engine = memory, snapshot.bytes = 8MiB }";

    [Fact]
    public async Task A_migration_shows_its_progress_and_survives_a_kill()
    {
        await using var cluster = await FaultCluster.LayOutAsync();
        var node = await FillAsync(cluster);

        node.Start();
        await Eventually.HoldsAsync("the migration has begun", () => node.Output.Any(line => line.Contains(Progress)));
        await node.KillAsync();

        node.Start();
        await AssertOpensWholeAsync(cluster, node);
    }

    [FactNeeding("mount")]
    public async Task A_migration_names_a_full_disk_and_succeeds_once_there_is_room()
    {
        await using var cluster = await FaultCluster.LayOutAsync();
        var node = await FillAsync(cluster);
        await using var disk = await SmallDisk.MountAsync(node.DataFolder, spareMegabytes: 512);
        disk.Fill(leftBytes: 8 << 20);

        node.Start();
        await Eventually.HoldsAsync("the node names the cause", () => cluster.Log.Contains("No space left"));

        disk.Empty();
        await AssertOpensWholeAsync(cluster, node);
    }

    /// <summary>Returns a stopped sole member, whose next start uses RocksDB.</summary>
    private static async Task<FaultNode> FillAsync(FaultCluster cluster)
    {
        var node = cluster.Nodes[0];
        var alone = $$"""actorcluster.members.n1 { client = "{{node.Client}}", http = "{{node.Http}}", remoting = "{{node.Remoting}}" }""";
        await File.WriteAllTextAsync(node.SettingsFile, $"{alone}\n{InMemory}");
        node.Start();
        await cluster.WhenServingAsync();
        await using var client = new ActorClusterClient(node.Client);
        for (var number = 0; number < Keys; number++)
        {
            await client.Keys.PutAsync($"k{number}", FilledCluster.Value(number));
        }

        var snapshots = new DirectoryInfo(Path.Combine(node.DataFolder, "snapshots"));
        await Eventually.HoldsAsync("a snapshot is large", () => snapshots.GetFiles("*.snapshot").Any(file => file.Length > 40 << 20));
        await node.StopAsync();
        await File.WriteAllTextAsync(node.SettingsFile, alone);
        return node;
    }

    private static async Task AssertOpensWholeAsync(FaultCluster cluster, FaultNode node)
    {
        await cluster.WhenServingAsync();
        await using var client = new ActorClusterClient(node.Client);
        await LowDisk.UntilRoomAsync(() => client.Keys.PutAsync("later", "1"));
        var snapshots = Path.Combine(node.DataFolder, "snapshots");
        await Eventually.HoldsAsync("a checkpoint is written", () => Directory.GetFiles(snapshots, "*.table").Length > 0);
        for (var number = 0; number < Keys; number++)
        {
            Assert.Equal(FilledCluster.Value(number), (await client.Keys.GetAsync($"k{number}"))?.Value.ToString());
        }

        await node.StopAsync();
    }
}
