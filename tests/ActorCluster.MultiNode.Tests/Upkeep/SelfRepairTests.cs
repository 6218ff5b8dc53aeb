using ActorCluster.Client;
using ActorCluster.Core.Kv.Rows;
using ActorCluster.Core.Storage;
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
            node.Node.View.Damage.IsSuspected = true;
        }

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
        var victims = cluster.Nodes.OrderBy(node => node.Node.View.Member.LeaderRules is null).Take(2).ToList();
        await (isStopped ? cluster.StopAsync() : Task.CompletedTask);

        victims.SelectMany(node => Files(node, suffix)).ToList().ForEach(file => damage.Inflict(file));

        await (isStopped ? cluster.StartAsync() : Task.CompletedTask);
        await cluster.AssertHealsAsync();
        await cluster.StopAsync();
        await cluster.StartAsync();
        await cluster.AssertHealsAsync();
    }

    [Fact, Long]
    public async Task Without_a_good_copy_a_node_warns_and_stops_once_it_needs_the_file()
    {
        await using var cluster = await StartAsync(1);
        var (node, file) = (cluster.Nodes[0].Node, Files(cluster.Nodes[0], "events")[0]);

        FileDamage.FlippedBit.Inflict(file);
        await Eventually.HoldsAsync("the node warns", () => node.Status().Warnings.Any(warning => warning.Contains(file)));
        await cluster.Nodes[0].PostAsync("/v1/topics/t/groups/g/receive", """{"member": "m"}""");

        await node.WhenTerminated.WaitAsync(ServedNode.Patience);
        Assert.Equal(NodeFailureKind.Damaged, node.Failed?.Kind);
        Assert.Contains(file, node.Failed?.What);
    }

    [Fact, Long]
    public async Task Only_a_member_whose_keys_differ_gets_the_CORRUPT_alarm()
    {
        await using var cluster = await StartAsync(3);
        var leader = cluster.Nodes.Single(node => node.Node.View.Member.LeaderRules is not null).Node;
        await StateHash.CompareAsync(leader);
        Assert.Empty(leader.View.KeySpace.Alarms);

        await leader.InspectAsync(state =>
        {
            var (key, value) = state.Store.Rows(KeyTables.Changes, [], []).First();
            value[1000] ^= 1;
            state.Store.Put(KeyTables.Changes, key, value);
            return key;
        });
        await StateHash.CompareAsync(leader);

        await leader.CatchUpAsync(default(CancellationToken));
        Assert.Equal([new(leader.MemberId(leader.Name), 2)], leader.View.KeySpace.Alarms);
    }
}
