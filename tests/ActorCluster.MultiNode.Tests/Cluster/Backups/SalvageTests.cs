using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups;

public sealed class SalvageTests
{
    [Theory, Long]
    [InlineData(100_000)]
    [InlineData(10)]
    public async Task The_folder_of_the_last_member_becomes_a_new_cluster(int snapshotEntries)
    {
        var settings = $"{ServedNode.Member("n1")}{ServedNode.Member("n2")}actorcluster.snapshot.entries = {snapshotEntries}";
        await using var last = new ServedNode("n1", settings);
        await using (var lost = new ServedNode("n2", settings))
        {
            await Task.WhenAll(last.StartAsync(), lost.StartAsync());
            await lost.Node.WhenServing.WaitAsync(ServedNode.Patience);
            for (var i = 1; i <= 12; i++)
            {
                await lost.PostAsync("/v1/topics/t/events", $$"""{"data": "{{new string('x', 300_000)}}{{i}}"}""");
                await lost.Node.Keys.PutAsync("k", $"{i}");
            }

            await last.StopAsync();
        }

        await last.StartAsync("actorcluster.requests.timeout = 1s");
        Assert.Contains("snapshot salvage", (await last.RunAsync("snapshot", "save", "--local", Path.Combine(last.Folder, "b"))).Error);
        await last.StopAsync();
        var saved = await SalvageAsync(last, "n1");
        Assert.True(saved is { ExitCode: 0 } && saved.Error.Contains("are missing"), saved.ToString());

        await using var next = new ServedNode("m", ServedNode.Member("m"));
        await CommandLine.RunAsync("snapshot", "restore", "--resume", Path.Combine(last.Folder, "backup"), "--data", next.Folder);
        await next.StartAsync();
        await next.Node.WhenServing.WaitAsync(ServedNode.Patience);
        Assert.Equal("12", (await next.RunAsync("kv", "get", "k")).Output.Trim());
        var events = (await next.RunAsync("subscribe", "t", "--from", "first", "--count", "12")).Output;
        Assert.All(Enumerable.Range(1, 12), i => Assert.Contains($"x{i}\"", events, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_folder_that_is_in_use_or_wrong_or_damaged_gives_no_backup()
    {
        await using var node = await ServedNode.AloneAsync();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => node.Node.Keys.PutAsync($"{i}", "a value")));
        Assert.Contains("stop its node", (await SalvageAsync(node, "n1")).Error);

        await node.StopAsync();
        Assert.Contains("has no journal", (await SalvageAsync(node, "")).Error);

        DamagedSegment.FlipABit(Path.Combine(node.Folder, "n1", "journal"), "a value");
        Assert.Contains("is damaged at event", (await SalvageAsync(node, "n1")).Error);
        Assert.Empty(Directory.GetFiles(node.Folder));
    }

    [Fact]
    public async Task Snapshots_without_a_journal_need_force_and_a_shortened_log_needs_a_snapshot()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster { snapshot.entries = 10, raft.compaction.tail-entries = 1 }");
        await Eventually.HoldsAsync("the log is shortened", async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => node.Node.Keys.PutAsync("k", "v")));
            return node.Node.Replica.View.Member.Base.Value > 0;
        });
        await node.Node.Keys.PutAsync("k", "v");
        await node.StopAsync();
        var (journal, backup) = (Path.Combine(node.Folder, "n1", "journal"), Path.Combine(node.Folder, "backup"));
        Directory.Move(journal, $"{journal}.away");
        Assert.Contains("--force takes", (await SalvageAsync(node, "n1")).Error);
        await SalvageAsync(node, "n1", "--force");
        Assert.True(new ActorCluster.Backups.BackupFile(backup).Revision > 1);

        File.Delete(backup);
        Directory.Move($"{journal}.away", journal);
        Array.ForEach(Directory.GetFiles(Path.Combine(node.Folder, "n1", "snapshots")), file => File.WriteAllText(file, "damaged"));

        Assert.Matches("no whole snapshot.*checksum is wrong", (await SalvageAsync(node, "n1")).Error);
    }

    [Fact]
    public async Task Force_takes_an_older_snapshot_if_the_one_that_the_journal_needs_is_damaged()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster { snapshot.entries = 10, raft.compaction.tail-entries = 1 }");
        await Eventually.HoldsAsync("the log is shortened several times", async () =>
        {
            var isShortened = node.Node.Replica.View.Member.Base.Value > 25;
            await node.Node.Keys.PutAsync("k", "v");
            return isShortened;
        });
        await node.StopAsync();
        var files = Directory.GetFiles(Path.Combine(node.Folder, "n1", "snapshots"), "*.snapshot");
        foreach (var newer in files.OrderBy(file => file.Length).ThenBy(file => file, StringComparer.Ordinal).Skip(1))
        {
            await File.WriteAllTextAsync(newer, "damaged");
        }

        Assert.Matches("checksum is wrong.*--force takes", (await SalvageAsync(node, "n1")).Error);
        Assert.Matches("warning: .*checksum is wrong", (await SalvageAsync(node, "n1", "--force")).Error);
        Assert.True(new ActorCluster.Backups.BackupFile(Path.Combine(node.Folder, "backup")).Revision > 1);

        File.Delete(Path.Combine(node.Folder, "backup"));
        Directory.Delete(Path.Combine(node.Folder, "n1", "journal"), recursive: true);
        Assert.Contains("checksum is wrong", (await SalvageAsync(node, "n1", "--force")).Error);
    }

    [Fact]
    public async Task A_journal_that_lacks_its_end_needs_force_and_no_backup_is_replaced()
    {
        await using var node = await ServedNode.AloneAsync();
        var journal = Path.Combine(node.Folder, "n1", "journal");
        await node.Node.Keys.PutAsync("k", "kept");
        await node.Node.Keys.PutAsync("k", "lost");
        await node.StopAsync();
        DamagedSegment.Truncate(journal, "lost");

        Assert.Matches("has lost its end.*--force takes", (await SalvageAsync(node, "n1")).Error);
        Assert.Contains("revision    2", (await SalvageAsync(node, "n1", "--force")).Output);
        Assert.Contains("give a new name", (await SalvageAsync(node, "n1", "--force")).Error);
    }

    private static Task<ToolResult> SalvageAsync(ServedNode node, string name, params string[] more) => CommandLine.RunAsync(
        ["snapshot", "salvage", Path.Combine(node.Folder, "backup"), "--from", Path.Combine(node.Folder, name), .. more]);
}
