using ActorCluster.Client;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.Tests.Client;

public sealed class WatchResumptionTests
{
    private const ulong First = 1;
    private const ulong Restored = 2;

    [Fact]
    public async Task A_watch_goes_on_in_its_cluster_and_fails_in_one_that_was_restored()
    {
        await using var node = await ScriptedNode.StartAsync(
            Answer(First, []), Answer(First, Change(8)), Answer(First, Change(9)), Answer(Restored, Change(10)));
        using var client = new ActorClusterClient(node.Address);
        List<long> seen = [];
        var failure = await Assert.ThrowsAsync<ActorClusterException>(async () =>
        {
            await foreach (var change in client.Keys.WatchAsync("k").Take(3))
            {
                seen.Add(change.Revision);
            }
        });

        Assert.Equal([8, 9], seen);
        Assert.Equal(ErrorCodes.Compacted, failure.Code);
        Assert.Contains("another cluster", failure.Message);
    }

    [Fact]
    public async Task A_watch_fails_if_the_cluster_is_restored_after_its_first_read()
    {
        await using var node = await ScriptedNode.StartAsync(Answer(First, []), Answer(Restored, Change(8)));
        using var client = new ActorClusterClient(node.Address);
        var failure = await Assert.ThrowsAsync<ActorClusterException>(async () => await client.Keys.WatchAsync("k").FirstAsync());
        Assert.Contains("another cluster", failure.Message);
    }

    [Fact]
    public async Task A_subscription_goes_on_in_its_cluster_and_fails_in_one_that_was_restored()
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Subscription("a", 1), ScriptedNode.Subscription("a", 2), ScriptedNode.Subscription("b", 3));
        using var client = new ActorClusterClient(node.Address);
        await using var events = client.Topics.SubscribeAsync("t").GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync() && await events.MoveNextAsync());
        var failure = await Assert.ThrowsAsync<ActorClusterException>(async () => await events.MoveNextAsync());
        Assert.Contains("another cluster", failure.Message);
    }

    [Fact]
    public async Task A_watch_waits_for_a_leader_beyond_the_time_for_retries()
    {
        var noLeader = ScriptedNode.NoLeader;
        await using var node = await ScriptedNode.StartAsync(Answer(First, []), noLeader, noLeader, noLeader, Answer(First, Change(8)));
        using var client = new ActorClusterClient(node.Address, retryFor: TimeSpan.FromMilliseconds(1));
        Assert.Equal(8, (await client.Keys.WatchAsync("k").FirstAsync()).Revision);
    }

    [Fact, Long]
    public async Task A_watch_that_has_long_waited_for_a_leader_survives_a_restart_of_its_node()
    {
        // The pauses between so many attempts add up to more than the time for retries.
        var noLeader = Enumerable.Repeat(ScriptedNode.NoLeader, 15);
        await using var node = await ScriptedNode.StartAsync([Answer(First, []), .. noLeader, ScriptedNode.Lose, Answer(First, Change(8))]);
        using var client = new ActorClusterClient(node.Address, retryFor: TimeSpan.FromSeconds(5));
        Assert.Equal(8, (await client.Keys.WatchAsync("k").FirstAsync()).Revision);
    }

    /// <summary>The field of a watch's answer with one put of the key "k".</summary>
    private static byte[] Change(byte revision) => [0x5A, 7, 0x12, 5, 0x0A, 1, (byte)'k', 0x18, revision];

    /// <summary>One message with a header with the cluster's ID and revision 7, and then the end of the call.</summary>
    private static Func<HttpContext, Task> Answer(ulong cluster, byte[] fields) => async context =>
    {
        byte[] bytes = [0x0A, 4, 0x08, (byte)cluster, 0x18, 7, .. fields];
        context.Response.ContentType = "application/grpc";
        await context.Response.Body.WriteAsync((byte[])[0, 0, 0, 0, (byte)bytes.Length, .. bytes]);
        context.Response.AppendTrailer("grpc-status", "0");
    };
}
