using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

public sealed class SpoiledSnapshotSpec
{
    public static TheoryData<string> Damages => [.. Tier.Pick<string[]>(["overwritten"], ["shortened", "overwritten", "deleted"])];

    [Theory]
    [MemberData(nameof(Damages))]
    public async Task A_leader_writes_another_snapshot_for_a_member_that_needs_a_spoiled_one(string damage)
    {
        // The scrub would otherwise replace the snapshot before the other member needs it.
        await using var cluster = await LocalCluster.StartAsync(
            "snapshot.entries = 50, raft.compaction.tail-entries = 5, raft.hold.max-bytes = 0, repair.automatic = off");
        var leader = await cluster.LeaderAsync();
        var behind = cluster.Nodes.First(node => node != leader);
        await cluster.KillAsync(behind);
        await Eventually.HoldsAsync("the log is cut", async () =>
        {
            // More entries would make a second snapshot due.
            await (leader.Replica.View.Member.Last.Value < 85 ? PutAsync(leader) : Task.CompletedTask);
            return leader.Replica.View.Member.Base.Value > 20;
        });
        await PutAsync(leader);
        var file = Assert.Single(Directory.GetFiles(leader.Settings.DataDirectory, "*.snapshot", SearchOption.AllDirectories));
        var bytes = await File.ReadAllBytesAsync(file);
        bytes[^10] ^= 1;
        File.Delete(file);
        if (damage != "deleted")
        {
            await File.WriteAllBytesAsync(file, damage == "shortened" ? bytes[..^10] : bytes);
        }

        var started = cluster.StartNodesAsync([behind.Name]);

        await Eventually.HoldsAsync(
            "the leader warns", () => leader.Replica.Status().Warnings.Any(text => text.Contains("cannot be sent")));
        await started;
    }

    [Fact]
    public async Task A_node_warns_for_as_long_as_it_cannot_write_snapshots()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "snapshot.entries = 10");
        var (node, snapshots) = (cluster.Nodes[0], Path.Combine(folder, "n1", "snapshots"));
        if (Directory.Exists(snapshots))
        {
            Directory.Delete(snapshots);
        }

        await File.WriteAllTextAsync(snapshots, "");
        await Eventually.HoldsAsync("it warns", WarnsAsync);
        File.Delete(snapshots);
        Directory.CreateDirectory(snapshots);
        await Eventually.HoldsAsync("it warns no more", async () => !await WarnsAsync());

        async Task<bool> WarnsAsync()
        {
            await PutAsync(node);
            return node.Replica.Status().Warnings.Any(warning => warning.Contains("snapshot could not be written"));
        }
    }

    private static async Task PutAsync(ClusterNode node)
    {
        for (var i = 0; i < 5; i++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8("k") };
            (await node.ExecuteAsync(CommandBytes.Put(put.ToByteArray()), CancellationToken.None)).EnsureSuccess();
        }
    }
}
