using ActorCluster.Keys;
using Grpc.Core;
using Xunit;
using static ActorCluster.MultiNode.Tests.Grpc.EtcdCalls;

namespace ActorCluster.MultiNode.Tests.Grpc;

[Collection(nameof(SteadyCluster))]
public sealed class LockTests(SteadyCluster shared) : IDisposable
{
    private readonly EtcdCalls _one = new(shared.Cluster.Nodes[0].Client);
    private readonly EtcdCalls _other = new(shared.Cluster.Nodes[2].Client);

    [Fact, Long]
    public async Task The_lock_goes_to_the_next_when_the_lease_of_its_holder_runs_out()
    {
        var lease = await _one.GrantAsync(5);
        await _one.Locks.LockAsync(new() { Name = Bytes("expiry"), Lease = lease });
        await _other.Locks.LockAsync(new() { Name = Bytes("expiry") }, deadline: Deadline);
        Assert.Equal(0, (await _one.RenewAsync(lease)).TTL);
    }

    [Fact]
    public async Task A_waiter_that_loses_its_lease_is_told_at_once_and_one_that_gives_up_leaves()
    {
        await _one.Locks.LockAsync(new() { Name = Bytes("waiters"), Lease = await _one.GrantAsync() });
        var lease = await _other.GrantAsync();
        using var loses = _other.Locks.LockAsync(new() { Name = Bytes("waiters"), Lease = lease }, deadline: Deadline);
        using (_other.Locks.LockAsync(new() { Name = Bytes("waiters"), Lease = await _other.GrantAsync() }))
        {
            await Eventually.HoldsAsync("two wait", async () => await _one.CountAsync("waiters/") == 3);
            await _one.Leases.LeaseRevokeAsync(new() { ID = lease });
            Assert.Equal("mutex: session is expired", (await Assert.ThrowsAsync<RpcException>(() => loses.ResponseAsync)).Status.Detail);
        }

        await Eventually.HoldsAsync("the holder is alone", async () => await _one.CountAsync("waiters/") == 1);
    }

    /// <summary>nginx takes a node for dead if a call has no headers within its read timeout.</summary>
    [Fact]
    public async Task A_waiter_gets_its_headers_before_the_lock_and_still_hears_why_it_fails()
    {
        await _one.Locks.LockAsync(new() { Name = Bytes("headers"), Lease = await _one.GrantAsync() });
        var lease = await _other.GrantAsync();
        using var waits = _other.Locks.LockAsync(new() { Name = Bytes("headers"), Lease = lease }, deadline: Deadline);
        await waits.ResponseHeadersAsync;
        await _one.Leases.LeaseRevokeAsync(new() { ID = lease });
        Assert.Equal("mutex: session is expired", (await Assert.ThrowsAsync<RpcException>(() => waits.ResponseAsync)).Status.Detail);
    }

    [Fact]
    public async Task A_repeated_call_that_is_given_up_leaves_the_key_of_a_holder()
    {
        await using var served = await ServedNode.AloneAsync();
        using var calls = new EtcdCalls(served.Client);
        var queue = new KeyQueue(served.Node.Replica, served.Node.Replica.View.KeyFeed, TimeProvider.System, Bytes("twice"));
        var lease = await calls.GrantAsync();
        await queue.JoinAsync(lease, Bytes(""));
        var repeated = await queue.JoinAsync(lease, Bytes(""));
        await queue.JoinAsync(await calls.GrantAsync(), Bytes(""));

        Assert.Null((await queue.LeaveAsync(repeated)).Failure);

        Assert.Equal(2, await calls.CountAsync("twice/"));
    }

    [Fact]
    public async Task A_waiter_that_gives_up_after_repeating_its_call_leaves()
    {
        await _one.Locks.LockAsync(new() { Name = Bytes("again") });
        var request = new V3Lockpb.LockRequest { Name = Bytes("again"), Lease = await _one.GrantAsync() };
        await _one.PutAsync($"again/{request.Lease:x}", lease: request.Lease); // As a call leaves it whose node has stopped.
        using (_other.Locks.LockAsync(request))
        {
            var key = new Etcdserverpb.RangeRequest { Key = Bytes($"again/{request.Lease:x}") };
            await Eventually.HoldsAsync("it has joined", async () => (await _other.Kv.RangeAsync(key)).Kvs[0].Version == 2);
            await _other.PutAsync("after the answer to the join");
        }

        await Eventually.HoldsAsync("the holder is alone", async () => await _one.CountAsync("again/") == 1);
    }

    [Fact]
    public async Task An_observer_sees_every_leader_and_every_value()
    {
        var name = Bytes("chief");
        var none = await Assert.ThrowsAsync<RpcException>(async () => await _one.Elections.LeaderAsync(new() { Name = name }));
        Assert.Equal("election: no leader", none.Status.Detail);
        using var observer = _other.Elections.Observe(new() { Name = name }, deadline: Deadline);
        await observer.ResponseHeadersAsync;
        var first = (await _one.Elections.CampaignAsync(new() { Name = name, Value = Bytes("ann") })).Leader;
        using var second = _other.Elections.CampaignAsync(new() { Name = name, Value = Bytes("bob") }, deadline: Deadline);
        await _one.Elections.ProclaimAsync(new() { Leader = first, Value = Bytes("ann again") });
        await _one.Elections.ResignAsync(new() { Leader = first });
        Assert.True((await second).Leader.Rev > first.Rev);
        foreach (var value in new[] { "ann", "ann again", "bob" })
        {
            Assert.Equal(value, (await NextAsync(observer.ResponseStream)).Kv.Value.ToStringUtf8());
        }

        var late = await Assert.ThrowsAsync<RpcException>(async () => await _one.Elections.ProclaimAsync(new() { Leader = first }));
        Assert.Equal("election: not leader", late.Status.Detail);
    }

    public void Dispose()
    {
        _one.Dispose();
        _other.Dispose();
    }
}
