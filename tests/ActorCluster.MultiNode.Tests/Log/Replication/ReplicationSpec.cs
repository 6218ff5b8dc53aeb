using ActorCluster.Core;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Replication;

/// <summary>Members elect a leader, replicate, survive the leader's death, and start again in any order.</summary>
[Long]
public sealed class ReplicationSpec : MembersSpec
{
    [Fact]
    public Task MembersElectReplicateSurviveTheLeaderAndStartAgain() => InEachMemberAsync(async () =>
    {
        await ChoosePortsAsync();
        StartMember();
        await WriteAsync($"from-{Role}");
        await EnterBarrierAsync("written");
        Assert.Equal(["from-n1", "from-n2", "from-n3"], await ReadAsync());
        await EnterBarrierAsync("replicated");

        await StopAndStartInOrderAsync("n2", "n3", "n1");
        await StopAndStartInOrderAsync("n3", "n1", "n2");
        Assert.Equal(["from-n1", "from-n2", "from-n3"], await ReadAsync());

        await AwaitGossipAsync(members: 3, heard: 3);
        var dead = await FindLeaderAsync("leader known");
        await OnAsync(DieAsync, dead);
        await EnterBarrierAsync("leader dead");
        await WriteAsync($"late-{Role}");
        await EnterBarrierAsync("written again");
        Assert.Equal(
            Members.Select(role => $"from-{role}").Concat(Members.Where(role => role != dead).Select(role => $"late-{role}")),
            await ReadAsync());

        await GossipForgetsARemovedMemberAsync(dead);
        await Member.StopAsync();
    });

    /// <summary>A dead member stays in gossip until it is removed from the log.</summary>
    private async Task GossipForgetsARemovedMemberAsync(string dead)
    {
        await AwaitGossipAsync(members: 3, heard: 2);
        var leader = await FindLeaderAsync("new leader known");
        await OnAsync(
            async () =>
            {
                var answer = await Member.ChangeMembersAsync(new ConfigurationChange.Remove(new NodeId(dead)), CancellationToken.None);
                Assert.Equal(ChangeOutcome.Done, answer.Outcome);
            },
            leader);
        await AwaitGossipAsync(members: 2, heard: 2);
        await EnterBarrierAsync("forgotten");
    }

    /// <summary>Stops all members, then starts them one after the other; the last finds the others at work.</summary>
    private async Task StopAndStartInOrderAsync(params string[] order)
    {
        await Member.StopAsync();
        await EnterBarrierAsync("stopped");
        foreach (var name in order)
        {
            if (Role == name)
            {
                StartMember();
            }

            await EnterBarrierAsync($"{name} started");
        }
    }
}
