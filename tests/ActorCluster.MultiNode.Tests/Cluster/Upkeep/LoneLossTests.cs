using ActorCluster.Client;
using ActorCluster.Tests.Harness;
using Xunit;
using static ActorCluster.MultiNode.Tests.Upkeep.FilledCluster;

namespace ActorCluster.MultiNode.Tests.Upkeep;

/// <summary>A cluster of one, whose first event file has offsets 1 to 6 of 18.</summary>
[Long]
public sealed class LoneLossTests
{
    private const string Model = """
        actorcluster.read-models.seen { topic = t, table = seen, key = id, columns.id { path = "@offset", type = INTEGER } }
        """;

    [Theory]
    [InlineData(FileDamage.FlippedBit, 1)]
    [InlineData(FileDamage.Truncated, 6)]
    [InlineData(FileDamage.Missing, 6)]
    public async Task Readers_learn_the_lost_offsets_and_go_on_once_the_loss_is_accepted(FileDamage damage, int lastLost)
    {
        await using var cluster = await StartAsync(1);
        var node = cluster.Nodes[0];
        var file = Files(node, "events")[0];
        var lost = $"offsets 1 to {lastLost} of topic";
        damage.Inflict(file, position: 1000);

        Assert.Contains("offsets 1 to", await ReceiveAsync(node));
        await node.StopAsync();
        await node.StartAsync(Model);
        await node.WarnsAsync(lost);
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        Assert.Equal(Value(0), $"{(await client.Keys.GetAsync("k0"))?.Value}");
        await client.Topics.PublishAsync("t", NewEvent.Of("later", "", 1));
        Assert.True(await node.Node.Replica.Maintenance.SnapshotAsync());
        Assert.Contains(lost, await ReceiveAsync(node));
        await Eventually.HoldsAsync("the read model names the loss", async () => (await ModelAsync()).Contains(lost));
        Assert.Contains(lost, (await node.RunAsync("loss", "list")).Output);

        Assert.Contains(lost, (await node.RunAsync("loss", "accept")).Output);

        Assert.Equal(lastLost + 1, (await client.Topics.ReceiveAsync("t", "g").FirstAsync()).Offset);
        await Eventually.HoldsAsync("the read model goes on", async () => (await ModelAsync()).Contains($"\"skipped\":{lastLost}"));
        await Eventually.HoldsAsync("the file is replaced", () => !File.Exists(file) && !node.Warns("is damaged or missing"));
        await node.StopAsync();
        await node.StartAsync();
        Assert.Equal(19 - lastLost, await client.Topics.ReadAsync("t").CountAsync());

        Task<string> ModelAsync() => node.GetAsync("/v1/read-models");
    }

    [Fact]
    public async Task A_file_that_is_put_back_ends_the_loss_and_no_member_is_added_before()
    {
        await using var cluster = await StartAsync(1);
        var node = cluster.Nodes[0];
        var file = Files(node, "events")[0];
        await using var client = new ActorClusterClient(node.Client, TimeSpan.FromSeconds(3));
        FileDamage.FlippedBit.Inflict(file, position: 1000);
        await Eventually.HoldsAsync("a read fails with the offsets", async () =>
            await Record.ExceptionAsync(() => client.Topics.ReadAsync("t").CountAsync().AsTask()) is { } failure
            && failure.Message.Contains("offsets 1 to 1 of topic 't' are lost"));
        await node.WarnsAsync(file);
        var adding = client.Members.AddAsync("n2", new("127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"));
        await Assert.ThrowsAnyAsync<ActorClusterException>(() => adding);

        FileDamage.FlippedBit.Inflict(file, position: 1000);

        Assert.Contains("no lost events", (await node.RunAsync("loss", "accept")).Output);
        await cluster.AssertHealsAsync();
    }

    [Fact]
    public async Task A_group_keeps_its_position_although_a_restart_replays_its_receives_without_the_events()
    {
        await using var cluster = await StartAsync(1);
        var node = cluster.Nodes[0];
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        await foreach (var received in client.Topics.ReceiveAsync("t", "g").Take(18))
        {
            await received.AcknowledgeAsync();
        }

        Assert.NotEqual(0, (await node.RunAsync("publish", "t", "1", "--expected-last-offset", "3")).ExitCode);
        await node.StopAsync();
        FileDamage.FlippedBit.Inflict(Files(node, "events")[0]);
        await node.StartAsync();

        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        Assert.Contains("\"position\":18", await node.GetAsync("/v1/topics/t/groups/g"));
        await node.WarnsAsync("the replay without the lost events has rejected 1");
    }

    [Theory]
    [InlineData(FileDamage.FlippedBit, 1)]
    [InlineData(FileDamage.Missing, 6)]
    public async Task A_backup_and_a_salvage_keep_the_rest_and_a_restored_cluster_still_knows_the_loss(FileDamage damage, int lastLost)
    {
        await using var cluster = await StartAsync(1);
        var node = cluster.Nodes[0];
        var backup = Path.Combine(node.Folder, "saved.backup");
        var lost = $"offsets 1 to {lastLost} of topic";
        damage.Inflict(Files(node, "events")[0], position: 1000);

        Assert.Contains($"the backup is incomplete: {lost}", (await node.RunAsync("snapshot", "save", backup)).Error);
        await node.StopAsync();
        var folder = node.Node.Settings.DataDirectory;
        Assert.Contains(lost, (await CommandLine.RunAsync("snapshot", "salvage", $"{backup}.2", "--from", folder)).Error);
        Assert.Equal(Value(0), await Salvage.ValueAsync("k0", "--from", folder, "--force"));

        var members = ServedNode.Member("a") + ServedNode.Member("b");
        await using var restored = new FilledCluster([new("a", members), new("b", members)]);
        foreach (var each in restored.Nodes)
        {
            await MemberCommands.ToolAsync(0, "snapshot", "restore", "--resume", backup, "--data", each.Folder);
        }

        await restored.StartAsync();
        await Eventually.HoldsAsync("a snapshot is written", () => restored.Nodes[0].Node.Replica.Maintenance.SnapshotAsync());
        await Eventually.HoldsAsync("a group learns the loss", async () => (await ReceiveAsync(restored.Nodes[0])).Contains(lost));
        Assert.Contains(lost, (await restored.Nodes[0].RunAsync("loss", "accept")).Output);
        await using var client = new ActorClusterClient(restored.Nodes[1].Client, ServedNode.Patience);
        Assert.Equal(18 - lastLost, await client.Topics.ReadAsync("t").CountAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_does_not_start_without_an_acknowledged_write_until_its_file_is_back_or_the_loss_is_accepted(bool isPutBack)
    {
        await using var cluster = await StartAsync(1);
        var node = cluster.Nodes[0];
        var file = Files(node, "events")[0];
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        await client.Topics.UpdateAsync("t", new() { IndexByKey = true });
        await client.AppendUncheckedAsync("t", "ann", 0, [NewEvent.Of("opened", "ann", 1)]);
        await node.StopAsync();
        FileDamage.FlippedBit.Inflict(file, position: 1000);

        await node.StartAsync();

        await node.Node.WhenTerminated.WaitAsync(ServedNode.Patience);
        Assert.Contains($"Put back a good copy of {Path.GetFileName(file)}", node.Node.Failed!.What);
        await node.StopAsync();
        if (isPutBack)
        {
            FileDamage.FlippedBit.Inflict(file, position: 1000);
            await node.StartAsync();
            Assert.Equal(1, await client.Streams.ReadAsync("t", "ann").CountAsync());
        }
        else
        {
            await node.StartAsync("actorcluster.repair.accept-lost-writes = on");
            await node.WarnsAsync("writes may be missing");
            await client.Keys.PutAsync("k", "v");
        }
    }

    [Fact]
    public async Task No_snapshot_replaces_a_journal_that_has_the_last_copy_of_a_deleted_file()
    {
        await using var cluster = await StartAsync(1);
        var node = cluster.Nodes[0];
        var earlier = Files(node, "events");
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        await PublishFileAsync(client);
        Assert.True(await node.Node.Replica.Maintenance.SnapshotAsync());
        File.Delete(Files(node, "events").Except(earlier).First());

        Assert.False(await node.Node.Replica.Maintenance.SnapshotAsync(dropsTail: true));

        await node.StopAsync();
        await node.StartAsync();
        Assert.Equal(24, await client.Topics.ReadAsync("t").CountAsync());
    }

    [Fact]
    public async Task A_loss_in_a_named_space_is_reported_by_the_backup_that_finds_it_and_can_be_accepted()
    {
        const string Lost = "space a: offsets 1 to 1 of topic 't'";
        await using var node = await ServedNode.AloneAsync();
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        await client.Spaces.CreateAsync("a");
        await PublishFileAsync(client.InSpace("a"));
        var replica = node.Node.Replica.Node.Replicas.Single(each => !each.IsDefault);
        Assert.True(await replica.Maintenance.SnapshotAsync(dropsTail: true));
        FileDamage.FlippedBit.Inflict(Directory.GetFiles(replica.Log.Snapshots.Path, "*.events").Single(), position: 50_000);

        Assert.Contains(Lost, (await node.RunAsync("snapshot", "save", Path.Combine(node.Folder, "saved.backup"))).Error);
        await node.StopAsync();
        await node.StartAsync();
        await client.InSpace("a").Keys.PutAsync("k", "v");
        await node.WarnsAsync(Lost);

        Assert.Contains(Lost, (await node.RunAsync("loss", "accept")).Output);
        Assert.Equal(5, await client.InSpace("a").Topics.ReadAsync("t").CountAsync());
    }

    private static async Task PublishFileAsync(IActorCluster client)
    {
        for (var number = 0; number < 6; number++)
        {
            await client.Topics.PublishAsync("t", new NewEvent("e", "", Value(number)));
        }
    }

    private static Task<string> ReceiveAsync(ServedNode node) => node.PostAsync("/v1/topics/t/groups/g/receive", """{"member": "m"}""");
}
