using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

public sealed class PutAsideTests
{
    [Fact]
    public async Task A_folder_from_before_a_repair_shows_in_the_status_until_it_is_deleted_unless_it_was_empty()
    {
        await using var node = await ServedNode.AloneAsync();
        await node.Node.Keys.PutAsync("k", "v");
        await node.StopAsync();
        string aside;
        using (var stopped = OfflineDataDirectory.Take(node.Node.Settings))
        {
            aside = stopped.PutAside(DateTimeOffset.UnixEpoch)!;
        }

        Directory.CreateDirectory($"{aside}-2");
        await node.StartAsync();

        await node.WarnsAsync($"put aside in {aside}.");
        Assert.False(node.Warns($"{aside}-2"));
        Assert.DoesNotContain(
            aside, Assert.Single(node.Node.Replica.Node.Checkup.Last.PublicWarnings, warning => warning.Contains("put aside")));
        Assert.Equal("v", await Salvage.ValueAsync("k", "--from", aside));
        Directory.Delete(aside, recursive: true);
        await Eventually.HoldsAsync("the warning ends", () => !node.Warns("put aside"));
    }

    [Fact, Long]
    public async Task A_snapshot_that_is_ahead_of_the_journal_outlives_later_snapshots()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster { snapshot.entries = 10, journal.database = sqlite }");
        var journal = Path.Combine(node.Folder, "n1", "journal.db");
        await node.StopAsync();
        File.Copy(journal, $"{journal}.earlier");
        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await node.Node.Keys.PutAsync("k", "only in the snapshot");
        await WriteUntilSnapshotAsync(node, 20);
        await node.StopAsync();
        File.Move($"{journal}.earlier", journal, overwrite: true);
        File.Delete(Path.Combine(node.Folder, "n1", "sql-promises"));
        await node.StartAsync();
        await Assert.ThrowsAsync<ReadUnavailableException>(() => node.Node.WhenServing.WaitAsync(ServedNode.Patience));
        await node.StopAsync();
        await MemberCommands.ToolAsync(0, "loss", "accept", "--data", node.Folder);

        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await WriteUntilSnapshotAsync(node, 100);

        var aside = Assert.Single(Directory.GetDirectories(node.Node.Settings.DataDirectory, "*.put-aside"));
        await node.WarnsAsync($"put aside in {aside}");
        Assert.Equal("only in the snapshot", await Salvage.ValueAsync("k", "--from", aside, "--force"));
    }

    private static Task WriteUntilSnapshotAsync(ServedNode node, long index) => Eventually.HoldsAsync("a snapshot is written", async () =>
    {
        await node.Node.Keys.PutAsync("other", "v");
        return node.Node.Replica.View.Member.Snapshot.Value > index;
    });
}
