using ActorCluster.ActorStores;
using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins;
using ActorCluster.Keys;
using Akka.Coordination;
using Akka.TestKit;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

public sealed class LeaseTests(PluginNode node) : IClassFixture<PluginNode>, IDisposable
{
    private const string OfResolver = "app-akka-sbr";

    private readonly App _app = node.NewApp($"{ActorClusterPlugins.Lease}.heartbeat-interval = 50ms");
    private readonly Relay _relay = new(node.Served.Client);
    private readonly TaskCompletionSource<Exception> _lost = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Dispose()
    {
        _app.Dispose();
        _relay.Dispose();
    }

    [Fact]
    public async Task One_of_many_owners_holds_it_and_each_holder_has_a_higher_token()
    {
        var leases = Enumerable.Range(0, 8).Select(i => _app.Lease($"owner {i}")).ToList();
        for (var (round, last) = (0, 0L); round < 5; round++)
        {
            Assert.Single(await Task.WhenAll(leases.Select(lease => lease.Acquire(_lost.SetResult))), true);
            var holder = Assert.Single(leases, lease => lease.CheckLease());
            Assert.True(holder.FencingToken > last);
            last = holder.FencingToken.Value;
            Assert.False(await leases.First(lease => lease != holder).Release());
            Assert.Equal((true, last), (await holder.Acquire(), holder.FencingToken));
            Assert.True(await holder.Release());
            Assert.Null(holder.FencingToken);
        }

        Assert.False(_lost.Task.IsCompleted);
    }

    [Fact]
    public async Task A_holder_that_is_cut_off_knows_before_another_acquires_and_one_that_is_not_keeps_it()
    {
        const string Short = "heartbeat-timeout = 4s, heartbeat-interval = 100ms";
        using var steady = node.NewApp($"{ActorClusterPlugins.Lease} {{ {Short} }}");
        using var behind = BehindRelay(Short);
        Assert.True(await steady.Lease("a").Acquire());
        Assert.True(await behind.Lease("a").Acquire(_lost.SetResult));
        _relay.LoseAll();
        await Eventually.HoldsAsync("the lease runs out", _app.Lease("b").Acquire);
        Assert.Equal((false, true), (behind.Lease("a").CheckLease(), steady.Lease("a").CheckLease()));
        await _lost.Task.WaitAsync(App.Patience);
        Assert.False(await behind.Lease("a").Release());
        _relay.Mend();
        Assert.False(await behind.Lease("a").Acquire());
    }

    [Fact]
    public async Task A_holder_loses_it_when_only_the_wall_clock_has_run_as_in_a_suspended_machine()
    {
        using var app = node.NewApp($"akka.scheduler.implementation = \"{typeof(TestScheduler).AssemblyQualifiedName}\"");
        var (lease, wallClock) = (app.Lease("a"), (TestScheduler)app.Sys.Scheduler);
        Assert.True(await lease.Acquire(reason => _lost.TrySetResult(reason)));
        var token = lease.FencingToken;
        wallClock.Advance(TimeSpan.FromHours(1));
        Assert.False(lease.CheckLease());
        wallClock.Advance(TimeSpan.FromHours(-1));
        Assert.False(lease.CheckLease());
        Assert.True(await lease.Acquire() && lease.FencingToken > token);
        Assert.IsType<LeaseTimeoutException>(await _lost.Task.WaitAsync(App.Patience));
    }

    [Fact]
    public async Task A_holder_hears_that_its_key_was_deleted_and_acquires_it_anew()
    {
        var lease = _app.Lease("a");
        await lease.Acquire(_lost.SetResult);
        var token = lease.FencingToken;
        Assert.True(await node.Served.Node.Keys.DeleteAsync($"akka/{_app.Store}/leases/the lease"));
        Assert.IsType<LeaseException>(await _lost.Task.WaitAsync(App.Patience));
        Assert.True(await lease.Acquire() && lease.FencingToken > token);
    }

    [Fact]
    public async Task A_restarted_owner_gets_its_lease_at_once_and_late_requests_do_not_end_it()
    {
        var replica = node.Served.Node.Replica;
        var leases = new ActorLeases(replica.Log, replica.Leases, replica.Capacity, replica.Time);
        var first = await CallAsync(LeaseAction.Acquire, instance: 1, round: 0);
        Assert.Equal(first, await CallAsync(LeaseAction.Acquire, 1, 0));
        var second = await CallAsync(LeaseAction.Acquire, 2, 1);
        Assert.True(second > first);
        Assert.Equal((0, 0), (await CallAsync(LeaseAction.Renew, 1, 0), await CallAsync(LeaseAction.Acquire, 2, 0)));
        await Task.WhenAll(CallAsync(LeaseAction.Release, 1, 0), CallAsync(LeaseAction.Release, 2, 0));
        Assert.Equal(second, await CallAsync(LeaseAction.Renew, 2, 1));

        async Task<long> CallAsync(LeaseAction action, long instance, long round) => (await leases.CallAsync(
            new() { Store = _app.Store, Name = "l", Owner = "a", TtlSeconds = 99, Action = action, Instance = instance, Round = round },
            default)).Token;
    }

    [Fact]
    public async Task A_failure_to_ask_is_an_exception()
    {
        _relay.LoseAll();
        using var behind = BehindRelay("lease-operation-timeout = 100ms, resolver-timeout = 50ms");
        await Assert.ThrowsAsync<LeaseTimeoutException>(behind.Lease("a").Acquire);
        await Assert.ThrowsAsync<LeaseTimeoutException>(behind.Lease("a").Release);
        await behind.EventFilter.Warning(start: "A split could not be resolved now")
            .ExpectOneAsync(() => Assert.ThrowsAsync<LeaseTimeoutException>(behind.Lease("a", OfResolver).Acquire));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(true, false)]
    public async Task A_resolver_waits_out_an_outage_and_loses_if_the_other_side_has_won_meanwhile(bool otherWins, bool hasLooked)
    {
        // An earlier split, which is over, must not count.
        var other = _app.Lease("b", OfResolver);
        Assert.True(await other.Acquire() && await other.Release());
        using var behind = BehindRelay("lease-operation-timeout = 600ms, heartbeat-interval = 20ms");
        if (hasLooked)
        {
            behind.Lease("a", OfResolver);
            await Eventually.HoldsAsync("it has looked at the lease several times", () => Task.FromResult(_relay.Packets > 30));
        }

        _relay.LoseAll();
        behind.Sys.EventStream.Subscribe(behind.TestActor, typeof(Akka.Event.Warning));
        var answer = behind.Lease("a", OfResolver).Acquire();
        await behind.FishForMessageAsync(warning => $"{warning}".Contains("The split stays unresolved"));
        Assert.True(!otherWins || (await other.Acquire() && await other.Release()));
        _relay.Mend();
        Assert.Equal(!otherWins, await answer.WaitAsync(App.Patience));
    }

    private App BehindRelay(string lease) => node.NewApp($"{_relay.Hocon}{ActorClusterPlugins.Lease} {{ {lease} }}", _app.Store);
}
