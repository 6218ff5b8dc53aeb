using ActorCluster.StateMachine;
using Xunit;

namespace ActorCluster.Tests.Replication;

public sealed class ApplyBacklogTests
{
    private const int Puts = 100;

    private static readonly string Value = new('v', 10_000);

    [Fact]
    public async Task A_follower_that_cannot_apply_stops_acknowledging_entries_and_catches_up_later()
    {
        await using var cluster = await LocalCluster.StartAsync(SmallHeap, "raft { max-append-bytes = 20KiB, max-inflight-bytes = 50KiB }");
        var leader = await cluster.LeaderAsync();
        var slow = cluster.Nodes.First(node => node != leader);
        await PauseAsync(slow);

        for (var number = 0; number < Puts; number++)
        {
            await leader.Keys.PutAsync($"k{number}", Value);
        }

        await Eventually.HoldsAsync("it keeps the entries in flight, so that they are not sent again", () =>
            slow.Replica.View.Member.Last.Value > leader.Replica.View.Member.LeaderRules?.Followers.Min(each => each.Match.Value));
        Assert.InRange(slow.Replica.View.Member.Last.Value, 0, leader.Replica.View.Member.Last.Value - (Puts / 2));
        slow.Replica.Log.Actors.StateMachine.Tell(new StateControl.Resume());
        await Eventually.HoldsAsync("it has caught up", () => slow.Replica.View.Machine.Revision == leader.Replica.View.Machine.Revision);
    }

    [Fact]
    public async Task A_leader_that_cannot_apply_delays_writes_until_it_can()
    {
        await using var cluster = await LocalCluster.StartAsync(SmallHeap, "requests.timeout = 60s");
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.First(node => node != leader);
        await PauseAsync(leader);
        for (var number = 0; number < 3; number++)
        {
            await follower.Keys.PutAsync($"k{number}", Value + Value);
        }

        var last = leader.Replica.View.Member.Last;
        var delayed = follower.Keys.PutAsync("delayed", Value);
        for (var read = 0; read < 20; read++)
        {
            await follower.Replica.CatchUpAsync(CancellationToken.None);
        }

        Assert.Equal(last, leader.Replica.View.Member.Last);
        leader.Replica.Log.Actors.StateMachine.Tell(new StateControl.Resume());
        await delayed;
    }

    private static NodePlatform SmallHeap => NodePlatform.OfProcess with { MaxBacklogBytes = 5 * Value.Length };

    private static Task PauseAsync(ClusterNode node)
    {
        var pause = new StateControl.Pause();
        node.Replica.Log.Actors.StateMachine.Tell(pause);
        return pause.Taken.Task;
    }
}
