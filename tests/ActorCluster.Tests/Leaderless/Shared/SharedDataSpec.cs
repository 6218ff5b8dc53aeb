using ActorCluster.Core;
using ActorCluster.Machine.Wire;
using ActorCluster.Shared;
using Xunit;

namespace ActorCluster.Tests.Shared;

/// <summary>Shared data on three real nodes.</summary>
public sealed class SharedDataSpec
{
    [Fact]
    public async Task All_kinds_are_read_at_another_node_as_they_were_written()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var (one, other) = (cluster.Nodes[0].Shared, cluster.Nodes[1].Shared);

        await one.Counter("c").IncrementAsync(5);
        var counted = await other.Counter("c").DecrementAsync(2, SharedLevel.All);
        Assert.True(counted.IsReached);
        Assert.Equal(["n1", "n2", "n3"], counted.Nodes.Select(node => node.Name));
        await one.Flag("f").EnableAsync(SharedLevel.Majority);
        await one.Set("s").AddAsync(["b", "a"], SharedLevel.Majority);
        await other.Map("m").SetAsync("k", "v", SharedLevel.Majority);

        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(3, (await node.Shared.Counter("c").GetAsync(SharedLevel.All)).Value);
            Assert.True((await node.Shared.Flag("f").GetAsync(SharedLevel.Majority)).Value);
            Assert.False((await node.Shared.Flag("g").GetAsync(SharedLevel.Majority)).Value);
            Assert.Equal(["a", "b"], (await node.Shared.Set("s").GetAsync(SharedLevel.Majority)).Value);
            Assert.Equal("v", (await node.Shared.Map("m").GetAsync(SharedLevel.Majority)).Value["k"]);
            Assert.Equal(4, (await node.Shared.NamesAsync()).Count);
        }
    }

    [Fact]
    public async Task A_write_at_one_node_reaches_all_others_by_itself()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var written = await cluster.Nodes[0].Shared.Counter("c").IncrementAsync();
        Assert.Equal((1, SharedLevel.One, 3), (written.Value, written.Reached, written.Members));
        foreach (var node in cluster.Nodes)
        {
            await Eventually.HoldsAsync("the count has spread", async () => (await node.Shared.Counter("c").GetAsync()).Value == 1);
        }
    }

    [Fact]
    public async Task A_request_whose_time_is_over_before_the_own_disk_answers_gives_its_place_back()
    {
        await using var cluster = await LocalCluster.StartAsync("requests.max-waiting = 1");
        await cluster.KillAsync(cluster.Nodes[2]);
        var counter = cluster.Nodes[0].Shared.Counter("c");

        // The first use starts the replicator, which takes longer than this. On a slow machine the caller gives up first.
        var failure = await Record.ExceptionAsync(() => counter.IncrementAsync(1, new(SharedLevel.All, TimeSpan.FromTicks(1))));

        Assert.True(failure is null or CommandFailedException { Code: Failure.Types.Code.OutcomeUnknown }, $"{failure}");
        await Eventually.HoldsAsync("a read is taken", async () => await Record.ExceptionAsync(() => counter.GetAsync()) is null);
        Assert.Equal(1, (await counter.GetAsync()).Value);
    }

    [Fact, Long]
    public async Task Two_nodes_agree_while_the_first_member_stays_away()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var (first, second, third) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await first.Shared.Counter("c").IncrementAsync(1, SharedLevel.All);
        await cluster.KillAsync(first);
        await cluster.KillAsync(third);
        await second.Shared.Counter("c").IncrementAsync(10, new SharedDemand(SharedLevel.Majority, TimeSpan.FromSeconds(2)));
        await cluster.KillAsync(second);

        await cluster.StartNodesAsync([second.Name, third.Name]);
        await Eventually.HoldsAsync("n3 has the count", async () => (await cluster.Nodes[1].Shared.Counter("c").GetAsync()).Value == 11);
    }

    [Fact]
    public async Task A_write_that_waits_while_its_node_stops_has_an_unknown_outcome()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var (writer, other, absent) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await absent.StopAsync();
        await cluster.KillAsync(absent);
        var waiting = writer.Shared.Counter("c").IncrementAsync(1, new SharedDemand(SharedLevel.All, TimeSpan.FromMinutes(1)));
        await Eventually.HoldsAsync("it is stored", async () => (await other.Shared.Counter("c").GetAsync()).Value == 1);

        // It stops itself when its node leaves the cluster, which can be before or after the other actors stop.
        writer.System.Stop(Akka.DistributedData.DistributedData.Get(writer.System).Replicator);
        await RefusedAsync(Failure.Types.Code.OutcomeUnknown, () => waiting);
    }

    [Fact]
    public async Task Writes_that_never_pause_reach_the_others_without_gossip()
    {
        await using var cluster = await LocalCluster.StartAsync("}\nakka.cluster.distributed-data { gossip-interval = 1h");
        await cluster.Nodes[0].Shared.Counter("c").IncrementAsync(1, SharedLevel.All);
        var spread = Eventually.HoldsAsync("they spread", async () => (await cluster.Nodes[1].Shared.Counter("c").GetAsync()).Value > 20);
        while (!spread.IsCompleted)
        {
            await cluster.Nodes[0].Shared.Counter("c").IncrementAsync();
        }

        await spread;
    }

    [Fact, Long]
    public async Task Nodes_that_miss_others_count_on_and_agree_after_a_start_of_all()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        Assert.Equal(1, (await cluster.Nodes[0].Shared.Counter("c").IncrementAsync(1, SharedLevel.All)).Value);
        await cluster.KillAsync(cluster.Nodes[2]);
        await cluster.KillAsync(cluster.Nodes[1]);
        var alone = cluster.Nodes[0];
        var kept = await alone.Shared.Counter("c").IncrementAsync(10, new SharedDemand(SharedLevel.Majority, TimeSpan.FromSeconds(3)));
        Assert.Equal((11, false, SharedLevel.One), (kept.Value, kept.IsReached, kept.Reached));
        await cluster.KillAsync(alone);

        await cluster.StartNodesAsync([new NodeId("n1"), new NodeId("n2"), new NodeId("n3")]);
        await cluster.Nodes[2].Shared.Counter("c").IncrementAsync(100);
        foreach (var node in cluster.Nodes)
        {
            await Eventually.HoldsAsync("the counts agree", async () => (await node.Shared.Counter("c").GetAsync()).Value == 111);
        }
    }

    [Fact, Long]
    public async Task A_write_to_all_reaches_a_member_that_comes_back_in_time()
    {
        await using var cluster = await LocalCluster.StartAsync("}\nakka.remote.dot-netty.tcp.connection-timeout = 2s\nactorcluster {");
        var (counter, away) = (cluster.Nodes[0].Shared.Counter("c"), cluster.Nodes[2]);
        await cluster.KillAsync(away);
        var write = counter.IncrementAsync(1, new SharedDemand(SharedLevel.All, TimeSpan.FromSeconds(60)));

        // By the end of this read, remoting has given up the connection, and the messages that waited for it.
        Assert.False((await counter.GetAsync(new SharedDemand(SharedLevel.All, TimeSpan.FromSeconds(4)))).IsReached);

        cluster.Start(away.Name);

        Assert.True(await write is { IsReached: true, Value: 1 });
    }

    [Fact]
    public async Task A_node_that_starts_alone_goes_on_with_what_it_has()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        await cluster.Nodes[0].Shared.Set("s").AddAsync("before", SharedLevel.All);
        var name = cluster.Nodes[0].Name;
        foreach (var node in cluster.Nodes)
        {
            await cluster.KillAsync(node);
        }

        var alone = cluster.Start(name);
        Assert.Equal(["before", "now"], (await alone.Shared.Set("s").AddAsync("now")).Value);
        Assert.False(alone.WhenServing.IsCompleted);
        await cluster.KillAsync(alone);
        await RefusedAsync(Failure.Types.Code.Unavailable, () => alone.Shared.Counter("c").IncrementAsync());
    }

    [Fact]
    public async Task A_removal_at_a_majority_removes_what_was_written_at_a_majority_before()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var name = cluster.Nodes[2].Name;
        await cluster.Nodes[2].Shared.Set("s").AddAsync("old", SharedLevel.All);
        await cluster.KillAsync(cluster.Nodes[2]);
        await cluster.Nodes[0].Shared.Set("s").AddAsync("new", SharedLevel.Majority);
        await cluster.Nodes[0].Shared.Map("m").SetAsync("k", "v", SharedLevel.Majority);

        await cluster.StartNodesAsync([name]);
        var behind = cluster.Nodes.Single(node => node.Name == name).Shared;
        var members = await behind.Set("s").RemoveAsync("new", SharedLevel.Majority);
        var entries = await behind.Map("m").RemoveAsync("k", SharedLevel.Majority);
        Assert.True(members.IsReached && entries.IsReached);
        Assert.Equal(["old"], members.Value);
        Assert.Empty(entries.Value);
        Assert.Equal(["old"], (await cluster.Nodes[0].Shared.Set("s").GetAsync(SharedLevel.All)).Value);
    }

    [Fact]
    public async Task What_breaks_a_limit_is_refused_at_once_and_changes_nothing()
    {
        await using var cluster = await LocalCluster.StartAsync("shared.max-bytes = 1KiB");
        var shared = cluster.Nodes[0].Shared;
        Assert.Throws<CommandFailedException>(() => shared.Counter("a/b"));
        await RefusedAsync(Failure.Types.Code.Invalid, () => shared.Set("s").AddAsync(""));
        await RefusedAsync(Failure.Types.Code.Invalid, () => shared.Set("s").AddAsync("\ud800"));
        await RefusedAsync(Failure.Types.Code.Invalid, () => shared.Set("s").AddAsync(new string('x', SharedData.MaxKeyBytes + 1)));
        await RefusedAsync(Failure.Types.Code.Invalid, () => shared.Counter("c").IncrementAsync(long.MinValue));
        await RefusedAsync(Failure.Types.Code.Invalid, () => shared.Counter("c").DecrementAsync(long.MinValue));
        await RefusedAsync(Failure.Types.Code.Invalid, () => shared.Counter("c").GetAsync(new SharedDemand(SharedLevel.One, TimeSpan.Zero)));
        await RefusedAsync(Failure.Types.Code.TooLarge, () => shared.Map("m").SetAsync("k", new string('x', 1024)));
        Assert.Empty(await shared.NamesAsync());
    }

    [Fact]
    public async Task A_node_whose_copy_is_damaged_says_so_and_serves_everything_else()
    {
        await using var cluster = await LocalCluster.StartAsync("repair.automatic = off");
        await cluster.Nodes[0].Shared.Counter("c").IncrementAsync(1, SharedLevel.All);
        var (name, file) = (cluster.Nodes[2].Name, Path.Combine(cluster.Nodes[2].Settings.DataDirectory, "shared.db"));
        await cluster.KillAsync(cluster.Nodes[2]);
        await File.WriteAllTextAsync(file, new string('x', 10_000));
        await cluster.StartNodesAsync([name]);
        var refused = await Assert.ThrowsAsync<CommandFailedException>(() => cluster.Nodes[2].Shared.Counter("c").GetAsync());
        Assert.Equal(Failure.Types.Code.Unavailable, refused.Code);
        Assert.Contains(file, refused.Message, StringComparison.Ordinal);

        await cluster.KillAsync(cluster.Nodes[2]);
        File.Delete(file);
        await cluster.StartNodesAsync([name]);
        Assert.Equal(1, (await cluster.Nodes[2].Shared.Counter("c").GetAsync(SharedLevel.Majority)).Value);
    }

    private static async Task RefusedAsync(Failure.Types.Code code, Func<Task> request) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<CommandFailedException>(request)).Code);
}
