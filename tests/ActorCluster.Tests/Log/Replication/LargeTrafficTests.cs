using ActorCluster.Core.Raft;
using ActorCluster.Registers;
using Xunit;

namespace ActorCluster.Tests.Replication;

/// <summary>More is due for one member at a time than a frame of remoting holds, here 6 MiB.</summary>
public sealed class LargeTrafficTests
{
    private const string SmallFrames = """
        requests.timeout = 30s
        }
        akka.remote.dot-netty.tcp.maximum-frame-size = 6MiB
        actorcluster {
        """;

    [Fact]
    public async Task A_follower_catches_up()
    {
        await using var cluster = await LocalCluster.StartAsync($"raft.catch-up-bytes-per-second = 1GiB\n{SmallFrames}");
        var leader = await cluster.LeaderAsync();
        var behind = cluster.Nodes.First(node => node != leader);
        await cluster.KillAsync(behind);
        for (var i = 0; i < 12; i++)
        {
            await leader.Keys.PutAsync($"k{i}", new byte[1 << 20]);
        }

        await cluster.StartNodesAsync([behind.Name]);
        Assert.NotNull(await cluster.Nodes.Single(node => node.Name == behind.Name).Keys.GetAsync("k11"));
    }

    [Theory, Long]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Registers_outlive_two_removals_that_are_asked_for_at_once(bool atLeavers)
    {
        await using var cluster = await LocalCluster.StartAsync(SmallFrames);
        var leader = await cluster.LeaderAsync();
        for (var i = 0; i < 8; i++)
        {
            await Task.WhenAll(Enumerable.Range(i * 250, 250).Select(each => leader.Registers.SetAsync($"r{each}", new byte[4096])));
        }

        var answers = await Task.WhenAll(cluster.Nodes.Where(node => node != leader)
            .Select(node => (atLeavers ? node : leader).ChangeMembersAsync(new ConfigurationChange.Remove(node.Name), default)));

        Assert.All(answers, answer => Assert.True(answer.Outcome == ChangeOutcome.Done, answer.Text));
        await Task.WhenAll(cluster.Nodes.Where(node => node != leader).Select(cluster.KillAsync));
        Assert.Null((await leader.Registers.SetAsync("r0", new byte[1])).Failure);
    }

    [Fact, Long]
    public async Task Large_registers_move_after_a_change_of_members()
    {
        await using var cluster = await LocalCluster.StartAsync(SmallFrames);
        var leader = await cluster.LeaderAsync();
        for (var i = 0; i < 8; i++)
        {
            Assert.Null((await leader.Registers.SetAsync($"r{i}", new byte[1 << 20])).Failure);
        }

        var gone = cluster.Nodes.First(node => node != leader).Name;
        Assert.Equal(ChangeOutcome.Done, (await leader.ChangeMembersAsync(new ConfigurationChange.Remove(gone), default)).Outcome);
        await leader.Keys.PutAsync("after", "1");
        Assert.True(await leader.Replica.RegisterService.MoveAsync());
    }
}
