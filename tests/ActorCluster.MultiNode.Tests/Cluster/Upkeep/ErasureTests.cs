using ActorCluster.Client;
using ActorCluster.Snapshots;
using ActorCluster.Store;
using ActorCluster.Tests.Harness;
using ActorCluster.Upkeep;
using Akka.Actor.Dsl;
using Akka.Event;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

public sealed class ErasureTests
{
    [Theory, Long]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Erased_events_leave_every_file_of_every_node(int count)
    {
        await using var cluster = await FilledCluster.StartAsync(count);
        await using var client = new ActorClusterClient(cluster.Nodes[0].Client);

        // Random text, because the store compresses its files.
        string[] secrets = [FilledCluster.Value(100)[1..60], FilledCluster.Value(101)[1..60]];
        NewEvent[] filed = [NewEvent.Of("small", "", secrets[0]), new("large", "", FilledCluster.Value(100))];
        await client.AppendUncheckedAsync("people", "ann", 0, [.. filed, .. Enumerable.Repeat(filed[1], 5)]);
        await client.AppendUncheckedAsync("people", "bob", 0, [NewEvent.Of("kept", "", 1)]);
        await Task.WhenAll(cluster.Nodes.Select(node => node.Node.Replica.Maintenance.SnapshotAsync()));
        await client.AppendUncheckedAsync("people", "ann", null, [NewEvent.Of("recent", "", secrets[1])]);
        Assert.Contains(FilesWith(secrets[0]), file => file.EndsWith(".events", StringComparison.Ordinal));
        Assert.NotEmpty(FilesWith(secrets[1]));

        Assert.Equal(8, await client.Streams.EraseAsync("people", "ann"));
        await Eventually.HoldsAsync("every node has finished", () => Task.FromResult(
            cluster.Nodes.All(node => File.Exists(Path.Combine(node.Node.Settings.DataDirectory, "erased")))));
        await cluster.StopAsync();
        Assert.Empty(secrets.SelectMany(FilesWith));

        await cluster.StartAsync();
        await cluster.AssertHealsAsync();
        Assert.Equal("kept", (await client.Topics.ReadAsync("people").SingleAsync()).Type);

        List<string> FilesWith(string text) => ErasureTests.FilesWith(cluster, text);
    }

    [Fact]
    [Long]
    public async Task A_restored_idle_cluster_finishes_the_erasure_of_its_backup()
    {
        await using var original = await ServedNode.AloneAsync();
        await using var client = new ActorClusterClient(original.Client);
        await client.Topics.PublishAsync("people", NewEvent.Of("", "", 1));
        await client.Topics.DeleteAsync("people");
        var backup = Path.Combine(original.Folder, "saved.backup");
        await MemberCommands.ToolAsync(0, "snapshot", "save", backup, "--endpoints", original.Client);

        // The round begins before the first election, at the backup's last entry.
        var slowElection = "actorcluster.raft { tick = 100ms, election-timeout-ticks { min = 50, max = 70 } }";
        var settings = ServedNode.Member("a") + ServedNode.Member("b") + slowElection;
        await using var restored = new FilledCluster([new("a", settings), new("b", settings)]);
        foreach (var node in restored.Nodes)
        {
            await MemberCommands.ToolAsync(0, "snapshot", "restore", "--resume", backup, "--data", node.Folder);
        }

        await restored.StartAsync();

        await Eventually.HoldsAsync(
            "every node has finished",
            () => restored.Nodes.All(node => File.Exists(Path.Combine(node.Node.Settings.DataDirectory, "erased"))));
    }

    [Fact]
    [Long]
    public async Task A_deleted_topic_leaves_the_files_that_it_shares_and_the_others_are_not_rewritten()
    {
        await using var cluster = await FilledCluster.StartAsync(1);
        var node = cluster.Nodes[0];
        await using var client = new ActorClusterClient(node.Client);
        var secret = FilledCluster.Value(100)[1..60];
        NewEvent[] small = [NewEvent.Of("", "", secret)];
        await PublishBulkAsync();
        await PublishBulkAsync();
        var untouched = FilledCluster.Files(node, "events");
        await client.Topics.PublishAsync("people", small);
        await client.Topics.PublishAsync("people", [new("", "", $"\"{FilledCluster.Value(100)[1..9000]}\"")]);
        await PublishBulkAsync();
        await Assert.ThrowsAnyAsync<ActorClusterException>(
            () => client.Topics.PublishAllAsync([new("people", small, ExpectedLastOffset: 9)]));
        await PublishBulkAsync();

        await client.Topics.DeleteAsync("people");
        await Eventually.HoldsAsync("the node has finished", () => File.Exists(Path.Combine(node.Node.Settings.DataDirectory, "erased")));

        Assert.Equal(40, await client.Topics.ReadAsync("bulk").CountAsync());
        await cluster.StopAsync();
        Assert.Empty(FilesWith(cluster, secret));
        Assert.All(untouched, file => Assert.True(File.Exists(file)));

        async Task PublishBulkAsync()
        {
            for (var i = 0; i < 10; i++)
            {
                await client.Topics.PublishAsync("bulk", new NewEvent("", "", FilledCluster.Value(i)));
            }

            Assert.True(await node.Node.Replica.Maintenance.SnapshotAsync());
        }
    }

    [Fact]
    [Long]
    public async Task An_erasure_warns_and_is_not_reported_as_done_while_replaced_tables_remain()
    {
        await using var cluster = await FilledCluster.StartAsync(1);
        var node = cluster.Nodes[0].Node;
        var record = Path.Combine(node.Settings.DataDirectory, "erased");
        await using var client = new ActorClusterClient(cluster.Nodes[0].Client);
        await client.AppendUncheckedAsync("people", "ann", 0, [NewEvent.Of("small", "", "secret")]);

        // The store deletes no file while a checkpoint is open.
        using (await node.Replica.InspectAsync(state => ((RocksStore)state.Store).Checkpoint()))
        {
            await client.Streams.EraseAsync("people", "ann");
            await Eventually.HoldsAsync("the status warns", Warns);
            Assert.False(File.Exists(record));
        }

        await Eventually.HoldsAsync("the erasure has finished", () => File.Exists(record) && !Warns());

        bool Warns() =>
            node.Replica.Status().Warnings.Any(warning => warning.StartsWith("erased events are still", StringComparison.Ordinal));
    }

    [FactNeeding("unix")]
    [Long]
    public async Task An_erasure_closes_the_store_of_a_stalled_transfer_before_it_is_reported_as_done()
    {
        await using var served = await ServedNode.AloneAsync();
        await using var client = new ActorClusterClient(served.Client, ServedNode.Patience);
        await client.AppendUncheckedAsync("people", "ann", 0, [NewEvent.Of("small", "", "secret")]);
        Assert.True(await served.Node.Replica.Maintenance.SnapshotAsync());
        var folder = served.Node.Replica.Log.Snapshots;
        using var transfer = new SnapshotSource(folder, new SnapshotFiles(folder).List()[0], file => Assert.Fail(file.Name));
        transfer.OfferRows(NoLogger.Instance);
        transfer.Read(0, 1);
        Assert.Single(folder.Stores!.Lent);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = served.Node.System.ActorOf(dsl => dsl.Receive<Info>(
            line => $"{line.Message}".Contains("have left this node's files"), (_, _) => done.TrySetResult()));
        served.Node.System.EventStream.Subscribe(listener, typeof(Info));

        await client.Streams.EraseAsync("people", "ann");

        await done.Task.WaitAsync(3 * ServedNode.Patience);
        Assert.Empty(folder.Stores.Lent);
    }

    [Fact]
    [Long]
    public async Task An_erasure_names_the_data_that_was_put_aside_instead_of_logging_success()
    {
        await using var served = await ServedNode.AloneAsync();
        var aside = Directory.CreateDirectory(Path.Combine(served.Node.Settings.DataDirectory, "default-snapshot-9-1.put-aside"));
        var logged = new TaskCompletionSource<LogEvent>(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = served.Node.System.ActorOf(dsl => dsl.Receive<LogEvent>(
            line => $"{line.Message}".Contains("were erased up to"), (line, _) => logged.TrySetResult(line)));
        served.Node.System.EventStream.Subscribe(listener, typeof(LogEvent));
        await using var client = new ActorClusterClient(served.Client);
        await client.AppendUncheckedAsync("people", "ann", 0, [NewEvent.Of("small", "", "secret")]);

        await client.Streams.EraseAsync("people", "ann");

        var warning = Assert.IsType<Warning>(await logged.Task.WaitAsync(ServedNode.Patience));
        Assert.Contains(aside.FullName, $"{warning.Message}");
    }

    private static List<string> FilesWith(FilledCluster cluster, string text) =>
    [
        .. cluster.Nodes.SelectMany(node => Directory.GetFiles(node.Folder, "*", SearchOption.AllDirectories))
            .Where(file => new FileInfo(file) is { Exists: true, Length: > 0 } && Has(file, text)),
    ];

    private static bool Has(string file, string text)
    {
        using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return reader.ReadToEnd().Contains(text, StringComparison.Ordinal);
    }
}
