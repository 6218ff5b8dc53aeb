using ActorCluster.Client;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Storage;
using ActorCluster.Server.Nodes;
using ActorCluster.Upkeep;
using Xunit;
using static ActorCluster.MultiNode.Tests.Upkeep.FilledCluster;

namespace ActorCluster.MultiNode.Tests.Upkeep;

public sealed class SelfRepairTests
{
    [Fact]
    public async Task Each_node_rebuilds_its_event_file_although_all_have_damage()
    {
        await using var cluster = await StartAsync(3);

        foreach (var (index, node) in cluster.Nodes.Index())
        {
            ((FileDamage)index).Inflict(Files(node, "events")[index]);
            node.Node.Replica.View.Damage.Suspect();
        }

        await cluster.AssertHealsAsync();
    }

    [Fact, Long]
    public async Task Each_node_replaces_a_linked_segment_in_which_another_batch_is_damaged()
    {
        await using var cluster = await StartAsync(3);
        await using var client = new ActorClusterClient(cluster.Nodes[0].Client);
        string[] values = [.. Enumerable.Range(0, 90).Select(Value)];
        foreach (var value in values)
        {
            await client.Topics.PublishAsync("bulk", new NewEvent("", "", value));
        }

        var snapshots = cluster.Nodes.Select(node => node.Node.Replica.Maintenance.SnapshotAsync(dropsTail: true));
        Assert.All(await Task.WhenAll(snapshots), Assert.True);
        foreach (var (index, node) in cluster.Nodes.Select(served => served.Node).Index())
        {
            var chunks = await node.Replica.InspectAsync(state => state.Get<Core.Events.EventStore>().TopicOf("bulk").Log.Chunks);
            var place = chunks[(values.Length / 2) + index].Place!.Value;
            Assert.NotNull(place.Checksum);
            var name = ((ActorCluster.Snapshots.EventFile)place.File).Name;
            FileDamage.FlippedBit.Inflict(Path.Combine(node.Replica.Log.Snapshots.Path, name), place.Position);
        }

        Array.ForEach(cluster.Nodes, served => served.Node.Replica.View.Damage.Suspect());
        await cluster.AssertHealsAsync();
        await cluster.StopAsync();
        await cluster.StartAsync();
        await cluster.AssertHealsAsync();
        Assert.Equal(values, await client.Topics.ReadAsync("bulk").Select(each => $"{each.Data}").ToListAsync());
    }

    [Fact, Long]
    public async Task No_damaged_snapshot_is_kept_as_the_older_one_after_a_repair()
    {
        await using var cluster = await StartAsync(3);
        var damaged = Files(cluster.Nodes[0], "snapshot").MaxBy(File.GetLastWriteTimeUtc)!;

        FileDamage.FlippedBit.Inflict(damaged);
        cluster.Nodes[0].Node.Replica.View.Damage.Suspect();

        await Eventually.HoldsAsync("the damaged file is deleted", () => !File.Exists(damaged));
        await cluster.AssertHealsAsync();
    }

    [Fact, Long]
    public async Task Two_nodes_that_meet_damage_while_applying_refetch_their_state()
    {
        await using var cluster = await StartAsync(3, "actorcluster.repair.scrub-bytes-per-second = 64KiB");
        await cluster.StopAsync();
        FileDamage.FlippedBit.Inflict(Files(cluster.Nodes[0], "events")[0]);
        FileDamage.FlippedBit.Inflict(Files(cluster.Nodes[1], "events")[2]);
        await cluster.StartAsync();

        await using var client = new ActorClusterClient(cluster.Nodes[2].Client);
        await foreach (var received in client.Topics.ReceiveAsync("t", "g").Take(18))
        {
            Assert.Equal(Value((int)received.Offset - 1), received.Data.ToString());
            await received.AcknowledgeAsync();
        }

        await cluster.AssertHealsAsync();
    }

    [Fact, Long]
    public async Task Nodes_that_all_meet_damage_in_one_entry_exchange_their_events()
    {
        await using var cluster = await StartAsync(3, "actorcluster.repair.scrub-bytes-per-second = 64KiB");
        await cluster.StopAsync();
        foreach (var (index, node) in cluster.Nodes.Index())
        {
            FileDamage.FlippedBit.Inflict(Files(node, "events")[0], position: 1000 + (index * Value(0).Length));
        }

        await cluster.StartAsync();
        await Task.WhenAll(cluster.Nodes.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
        var receive = cluster.Nodes[0].PostAsync("/v1/topics/t/groups/g/receive", """{"member": "m", "max": 5}""");

        await Eventually.HoldsAsync(
            "no node has a state", () => cluster.Nodes.All(node => node.Node.Replica.View.Damage.Fatal is not null));
        await receive;
        await cluster.AssertHealsAsync();
        await cluster.StopAsync();
        await cluster.StartAsync();
        await cluster.AssertHealsAsync();
    }

    [Fact, Long]
    public async Task Nodes_that_all_start_without_an_event_file_exchange_their_events()
    {
        await using var cluster = await StartAsync(3);
        await cluster.StopAsync();
        foreach (var (index, node) in cluster.Nodes.Index())
        {
            (index == 0 ? FileDamage.Truncated : FileDamage.Missing).Inflict(Files(node, "events")[index]);
        }

        await cluster.StartAsync();

        await cluster.AssertHealsAsync();
    }

    [Fact, Long]
    public async Task A_read_that_meets_damage_in_a_table_outside_the_checkpoint_starts_a_repair()
    {
        await using var cluster = await StartAsync(3);
        var victim = cluster.Nodes[0];
        await victim.StopAsync();
        await victim.StartAsync();
        await victim.Node.WhenServing.WaitAsync(ServedNode.Patience);
        foreach (var table in Files(victim, "table"))
        {
            // The copy is no longer a link to the store's file.
            File.Copy(table, $"{table}.copy");
            File.Move($"{table}.copy", table, overwrite: true);
        }

        var store = new DirectoryInfo(Path.Combine(victim.Node.Settings.DataDirectory, "store"));
        FileDamage.FlippedBit.Inflict(store.GetFiles("*.sst", SearchOption.AllDirectories).MaxBy(file => file.Length)!.FullName);
        var everything = new ActorCluster.Core.Kv.RangeQuery(new(ActorCluster.Core.Kv.KeyRange.Prefix(default)));
        Task<Exception?> ReadAsync() => Record.ExceptionAsync(() => victim.Node.ReadAsync(everything, Consistency.Local, default));

        Assert.IsType<ReadUnavailableException>(await ReadAsync());
        await Eventually.HoldsAsync("the keys can be read again", async () => await ReadAsync() is null);
        await cluster.AssertHealsAsync();
    }

    [Theory, Long]
    [InlineData("table", FileDamage.FlippedBit, false)]
    [InlineData("table", FileDamage.Missing, false)]
    [InlineData("snapshot", FileDamage.Truncated, false)]
    [InlineData("table", FileDamage.FlippedBit, true)]
    [InlineData("events", FileDamage.Truncated, true)]
    [InlineData("snapshot", FileDamage.Missing, true)]
    public async Task The_leader_and_a_follower_repair_all_their_files_of_a_kind(string suffix, FileDamage damage, bool isStopped)
    {
        await using var cluster = await StartAsync(3);
        var victims = cluster.Nodes.OrderBy(node => node.Node.Replica.View.Member.LeaderRules is null).Take(2).ToList();
        await (isStopped ? cluster.StopAsync() : Task.CompletedTask);

        victims.SelectMany(node => Files(node, suffix)).ToList().ForEach(file => damage.Inflict(file));

        await (isStopped ? cluster.StartAsync() : Task.CompletedTask);
        await cluster.AssertHealsAsync();
        await cluster.StopAsync();
        await cluster.StartAsync();
        await cluster.AssertHealsAsync();
    }

    [Fact, Long]
    public async Task Only_a_member_whose_keys_differ_gets_the_CORRUPT_alarm()
    {
        await using var cluster = await StartAsync(3);
        var leader = cluster.Nodes.Single(node => node.Node.Replica.View.Member.LeaderRules is not null).Node;
        await leader.Replica.Services.Get<HashComparison>().CompareAsync();
        Assert.Empty(leader.Replica.View.KeySpace.Alarms);

        await leader.Replica.InspectAsync(state =>
        {
            var (key, value) = state.Store.Rows(KeyTables.Changes, [], []).First();
            value[1000] ^= 1;
            state.Store.Put(KeyTables.Changes, key, value);
            return key;
        });
        await leader.Replica.Services.Get<HashComparison>().CompareAsync();

        await leader.Replica.CatchUpAsync(default(CancellationToken));
        Assert.Equal([new(leader.Replica.MemberId(leader.Name), 2)], leader.Replica.View.KeySpace.Alarms);
    }
}
