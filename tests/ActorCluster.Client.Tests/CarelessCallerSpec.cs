using System.Collections;
using ActorCluster.Client;
using ActorCluster.Tests.Events;
using Xunit;

namespace ActorCluster.Tests.Client;

/// <summary>Applications whose callbacks block or throw, and whose collections change.</summary>
public sealed class CarelessCallerSpec(EventNode node) : IClassFixture<EventNode>
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(10);

    [Fact]
    public async Task A_lease_that_runs_out_is_lost_without_the_thread_pool()
    {
        var isOnPool = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var lease = await node.Client.Leases.GrantAsync(TimeSpan.FromSeconds(2), keepAlive: false);

        // On a very slow machine it is lost already, and the callback runs at once.
        var isRegistered = false;
        lease.Lost.Register(() => isOnPool.SetResult(Volatile.Read(ref isRegistered) && Thread.CurrentThread.IsThreadPoolThread));
        Volatile.Write(ref isRegistered, true);

        Assert.False(await isOnPool.Task.WaitAsync(LocalCluster.Patience));
    }

    [Fact]
    public async Task A_callback_of_a_lost_lock_can_wait_for_its_disposal()
    {
        var disposed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var held = await node.Client.Locks.AcquireAsync("waits", Long);
        held.Lost.Register(DisposeOfIt);

        await node.Client.Keys.DeleteAsync(held.Key);

        Assert.Null(await Record.ExceptionAsync(() => disposed.Task.WaitAsync(LocalCluster.Patience)));

        void DisposeOfIt()
        {
            held.DisposeAsync().AsTask().Wait();
            disposed.SetResult();
        }
    }

    [Fact]
    public async Task A_second_disposal_does_not_free_a_lock_whose_callback_still_runs()
    {
        var mayEnd = new TaskCompletionSource();
        var held = await node.Client.Locks.AcquireAsync("twice", Long);
        held.Lost.Register(mayEnd.Task.Wait);

        var first = held.DisposeAsync();
        await held.DisposeAsync();
        var meanwhile = await node.Client.Keys.GetAsync(held.Key);
        mayEnd.SetResult();
        await first;

        Assert.NotNull(meanwhile);
        Assert.Null(await node.Client.Keys.GetAsync(held.Key));
    }

    [Fact]
    public async Task A_second_disposal_waits_for_the_end_of_a_lease_without_callbacks()
    {
        var lease = await node.Client.Leases.GrantAsync(Long);
        await lease.PutAsync("leased", "1");

        var first = lease.DisposeAsync();
        await lease.DisposeAsync();

        Assert.Null(await node.Node.Keys.GetAsync("leased"));
        await first;
    }

    [Theory]
    [InlineData("subscribe-from")]
    [InlineData("client-subscribe")]
    [InlineData("list")]
    [InlineData("watch")]
    public async Task A_canceled_loop_gets_no_more_of_its_backlog(string name)
    {
        await node.Client.Topics.PublishAsync(name, [new("", "", "1"), new("", "", "2")]);
        var revision = await node.Client.Keys.PutAsync($"{name}/1", "1");
        await node.Client.Keys.PutAsync($"{name}/2", "2");
        IAsyncEnumerable<object> items = name switch
        {
            "subscribe-from" => node.Node.Api.Topics.SubscribeFromAsync(name, TopicStart.First),
            "client-subscribe" => node.Client.Topics.SubscribeAsync(name, from: 1),
            "list" => node.Client.Keys.ListAsync($"{name}/"),
            _ => node.Client.Keys.WatchAsync($"{name}/", new() { IsPrefix = true, From = revision }),
        };
        using var stop = new CancellationTokenSource();
        await using var loop = items.GetAsyncEnumerator(stop.Token);
        await loop.MoveNextAsync();

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await loop.MoveNextAsync());
    }

    [Theory]
    [InlineData("embedded-loops")]
    [InlineData("client-loops")]
    public async Task Two_loops_over_one_enumerable_are_two_members(string topic)
    {
        await node.Client.Topics.PublishAsync(topic, [new("", "", "1"), new("", "", "2")]);
        IAsyncEnumerable<object> events = topic == "client-loops"
            ? node.Client.Topics.ReceiveAsync(topic, "g", 1)
            : node.Node.Api.Topics.ReceiveAsync(topic, "g", 1);
        await using IAsyncEnumerator<object> one = events.GetAsyncEnumerator(), other = events.GetAsyncEnumerator();

        await one.MoveNextAsync();
        await other.MoveNextAsync();

        Assert.Equal(2, Assert.Single(await node.Client.Topics.ListGroupsAsync(topic)).Members.Count);
    }

    [Fact]
    public async Task A_lock_is_released_although_its_callback_throws()
    {
        var held = await node.Client.Locks.AcquireAsync("throws", Long);
        held.Lost.Register(() => throw new ArithmeticException());

        await Assert.ThrowsAnyAsync<Exception>(async () => await held.DisposeAsync());

        Assert.Null(await node.Client.Keys.GetAsync(held.Key));
    }

    [Fact]
    public async Task A_collection_that_changes_moves_no_offset()
    {
        var calls = Enumerable.Range(0, 20).Select(_ => node.Client.Topics.PublishAsync("changing", new Growing())).ToList();

        Assert.Equal(Enumerable.Range(1, 20).Select(call => 3L * call), (await Task.WhenAll(calls)).Order());
    }

    /// <summary>Has more events than it had when it was counted.</summary>
    private sealed class Growing : IReadOnlyCollection<NewEvent>
    {
        public int Count => 1;

        public IEnumerator<NewEvent> GetEnumerator() => Enumerable.Repeat(new NewEvent("", "", "1"), 3).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
