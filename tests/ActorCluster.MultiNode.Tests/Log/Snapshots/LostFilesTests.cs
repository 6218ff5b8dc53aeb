using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Snapshots;

public sealed class LostFilesTests
{
    private const string Often = "actorcluster.snapshot.entries = 5";

    [Fact]
    public async Task A_sole_member_with_snapshots_and_no_journal_founds_no_empty_cluster()
    {
        await using var node = await ServedNode.AloneAsync(Often);
        await PublishUntilAsync(node, "*.snapshot");
        await node.StopAsync();
        Directory.Delete(Path.Combine(node.Node.Settings.DataDirectory, "journal"), recursive: true);
        File.Delete(Path.Combine(node.Node.Settings.DataDirectory, "promises"));

        await node.StartAsync();

        await Eventually.HoldsAsync("it stops", () => node.Node.Failed?.Kind == NodeFailureKind.Damaged);
    }

    [Fact]
    public async Task A_renamed_node_names_the_owner_of_its_data_and_leaves_them_usable()
    {
        await using var owner = await ServedNode.AloneAsync();
        await owner.StopAsync();
        await using var renamed = new ServedNode("n2", ServedNode.Member("n2"));
        var (own, moved) = (owner.Node.Settings.DataDirectory, Path.Combine(renamed.Folder, "n2"));
        Directory.Move(own, moved);

        await renamed.StartAsync();

        await Eventually.HoldsAsync("it stops", () => renamed.Node.Failed?.Kind == NodeFailureKind.Refused);
        Assert.Contains("they are those of n1", renamed.Node.Failed!.What);
        await renamed.StopAsync();
        Directory.Move(moved, own);
        await owner.StartAsync();
        await owner.Node.WhenServing.WaitAsync(ServedNode.Patience);
    }

    [Theory]
    [InlineData("")]
    [InlineData("actorcluster.join = [\"127.0.0.1:1\"]")]
    public async Task Snapshots_without_a_journal_stop_a_node_before_it_meets_other_members(string join)
    {
        await using var earlier = await ServedNode.AloneAsync(Often);
        var snapshot = (await PublishUntilAsync(earlier, "*.snapshot"))[0];
        await using var node = new ServedNode("n1", ServedNode.Member("n1") + ServedNode.Member("n2") + join);
        var folder = Directory.CreateDirectory(Path.Combine(node.Folder, "n1", "snapshots")).FullName;
        await File.WriteAllBytesAsync(Path.Combine(folder, Path.GetFileName(snapshot)), []);

        await node.StartAsync();

        await Eventually.HoldsAsync("it stops", () => node.Node.Failed?.Kind == NodeFailureKind.Damaged);
    }

    [Fact]
    public async Task A_snapshot_whose_event_file_is_gone_is_not_taken_for_whole()
    {
        await using var node = await ServedNode.AloneAsync(Often);
        await PublishUntilAsync(node, "*.events");

        await Eventually.HoldsAsync("it warns", async () =>
        {
            // A file that is lost before its first snapshot is complete is simply written again.
            Array.ForEach(Directory.GetFiles(DataDirectory.SnapshotsFolder(node.Node.Settings), "*.events"), File.Delete);
            await node.Node.Keys.PutAsync("k", "v");
            return node.Warns("snapshot could not be written") || node.Warns("of topic 't' are lost");
        });
    }

    private static Task<string[]> PublishUntilAsync(ServedNode node, string pattern) => Eventually.GetAsync(pattern, async () =>
    {
        await node.Node.Topics.PublishAsync("t", [new Core.Events.NewEvent("", "", new byte[1 << 20])]);
        var folder = DataDirectory.SnapshotsFolder(node.Node.Settings);
        return Directory.Exists(folder) && Directory.GetFiles(folder, pattern) is [_, ..] files ? files : null;
    });
}
