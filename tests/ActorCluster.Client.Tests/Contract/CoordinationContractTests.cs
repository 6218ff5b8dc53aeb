using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class CoordinationContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task A_revoked_lease_deletes_its_keys(Transport transport)
    {
        var cluster = Over(transport);
        await using var granted = await cluster.Leases.GrantAsync(TimeSpan.FromMinutes(5), keepAlive: false);
        await using var lease = await cluster.Leases.KeepAliveAsync(granted.Id);
        await lease.PutAsync(Name, "v");
        var summary = await cluster.Leases.GetAsync(lease.Id);
        Assert.Equal((TimeSpan.FromMinutes(5), Name), (summary!.TimeToLive, summary.Keys.Single().ToString()));
        Assert.Contains(lease.Id, await cluster.Leases.ListAsync());

        await cluster.Leases.RevokeAsync(lease.Id);
        Assert.Null(await cluster.Keys.GetAsync(Name));
        Assert.Null(await cluster.Leases.GetAsync(lease.Id));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => cluster.Keys.PutWithLeaseAsync(Name, "v", lease.Id));
    }

    [Theory, BothTransports]
    public async Task A_lock_passes_over_a_canceled_waiter_and_fences_its_last_holder(Transport transport)
    {
        var cluster = Over(transport);
        using var stop = new CancellationTokenSource();
        var first = await cluster.Locks.AcquireAsync(Name);
        var canceled = cluster.Locks.AcquireAsync(Name, cancellationToken: stop.Token);
        var waiting = cluster.Locks.AcquireAsync(Name);
        await Eventually.HoldsAsync("both wait", async () => await cluster.Keys.CountAsync(Name) == 3);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        Assert.False(waiting.IsCompleted);

        await first.DisposeAsync();
        await using var second = await waiting;
        Assert.True(second.Token > first.Token);
        Assert.False(await first.PutIfHeldAsync(Name, "late"));
        Assert.True(await second.PutIfHeldAsync(Name, "held"));
    }

    [Theory, BothTransports]
    public async Task An_observer_sees_each_leader_value_and_vacancy(Transport transport)
    {
        var cluster = Over(transport);
        await using var leaders = cluster.Elections.ObserveAsync(Name).GetAsyncEnumerator();
        Assert.Null(await NextAsync(leaders));
        var first = await cluster.Elections.CampaignAsync(Name, "a");
        var second = cluster.Elections.CampaignAsync(Name, "b");
        await Eventually.HoldsAsync("both campaign", async () => await cluster.Keys.CountAsync(Name) == 2);
        await cluster.Elections.ProclaimAsync(first, "a2");
        Assert.Equal("a2", (await cluster.Elections.GetLeaderAsync(Name))?.Value.ToString());
        await first.DisposeAsync();
        await (await second).DisposeAsync();

        await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.Elections.ProclaimAsync(first, "late"));
        foreach (var expected in new[] { "a", "a2", "b", null })
        {
            Assert.Equal(expected, (await NextAsync(leaders))?.Value.ToString());
        }
    }

    [Theory, BothTransports]
    public async Task A_register_is_compared_and_set(Transport transport)
    {
        var registers = Over(transport).Registers;
        var first = await registers.SetIfNewAsync(Name, "a");
        Assert.Equal("a", (await registers.SetIfNewAsync(Name, "b")).Found.ToString());
        await registers.SetIfVersionAsync(Name, new byte[] { 0xFF }, first.Version);
        Assert.False((await registers.DeleteIfVersionAsync(Name, first.Version)).IsDone);
        Assert.Equal([0xFF], (await registers.GetAsync(Name)).Value!.Value.Memory.ToArray());
        await registers.DeleteAsync(Name);
        Assert.Null((await registers.GetAsync(Name)).Value);
    }

    [Theory, BothTransports]
    public async Task Each_kind_of_shared_data_is_written_and_read(Transport transport)
    {
        var shared = Over(transport).Shared;
        await shared.Counter(Name).IncrementAsync(5, SharedLevel.All);
        await shared.Flag(Name).EnableAsync();
        await shared.Set(Name).ChangeAsync(["a", "b"], []);
        await shared.Map(Name).SetAsync("k", "v");
        Assert.Equal(4, (await shared.Counter(Name).DecrementAsync()).Value);
        Assert.True((await shared.Flag(Name).GetAsync()).Value);
        Assert.Equal(["b"], (await shared.Set(Name).RemoveAsync("a")).Value);
        Assert.Equal("v", (await shared.Map(Name).GetAsync()).Value["k"]);
        Assert.Equal(4, (await shared.NamesAsync()).Count(each => each.Name == Name));
    }
}
