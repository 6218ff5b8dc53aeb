using ActorCluster.AkkaPlugins;
using Akka.Coordination;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

[Long]
public sealed class PausedHolderTests : MultiProcessSpec
{
    [FactNeeding("unix")]
    public Task A_holder_that_comes_back_from_a_pause_knows_at_once_that_it_has_lost() =>
        InEachProcessAsync(["holder", "next"], () => Role == "holder" ? HoldAsync() : FollowAsync());

    private static async Task HoldAsync()
    {
        var endpoint = (await ExchangeAsync("serving", $"{Environment.ProcessId}"))["next"];
        var hocon = $"{ActorClusterPlugins.Lease} {{ endpoints = \"{endpoint}\", heartbeat-timeout = 3s, heartbeat-interval = 100ms }}";
        using var app = new App(hocon, "s");
        var (lease, lost) = (app.Lease(Role), new TaskCompletionSource<Exception>());
        await Eventually.HoldsAsync("two new processes answer within the lease's short timeout", async () =>
            await Record.ExceptionAsync(async () => Assert.True(await lease.Acquire(lost.SetResult))) is not LeaseTimeoutException);
        Assert.True(lease.CheckLease());
        await ExchangeAsync("held", $"{lease.FencingToken}");
        await EnterBarrierAsync("resumed");
        Assert.False(lease.CheckLease());
        await lost.Task;
        Assert.False(await lease.Acquire() || await lease.Release());
        await EnterBarrierAsync("refused");
    }

    private static async Task FollowAsync()
    {
        await using var node = await ServedNode.AloneAsync();
        using var app = new App("", "s", node.Node);
        var holder = int.Parse((await ExchangeAsync("serving", node.Client))["holder"]);
        var token = long.Parse((await ExchangeAsync("held", ""))["holder"]);
        UnixSignal.Send(holder, UnixSignal.Stop);
        await Eventually.HoldsAsync("the lease runs out", app.Lease(Role).Acquire);
        UnixSignal.Send(holder, UnixSignal.Continue);
        await EnterBarrierAsync("resumed");
        await EnterBarrierAsync("refused");
        Assert.True(app.Lease(Role).FencingToken > token);
    }
}
