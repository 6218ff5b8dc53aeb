using ActorCluster.Client;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Wire;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

public sealed class WatchTests : ProductHost
{
    [Fact]
    public async Task A_watch_gives_the_state_now_and_after_each_event()
    {
        await using var watch = Products.WatchAsync("cup").GetAsyncEnumerator();
        Assert.Equal((0, null), await NextAsync(watch));

        await Products.UpdateAsync("plate", Product.Add(7));
        await Products.UpdateAsync("cup", _ => [new Stocked(1), new Stocked(2)]);
        await Products.UpdateAsync("cup", Product.Add(4));
        Assert.Equal([(1, 1), (2, 3), (3, 7)], [await NextAsync(watch), await NextAsync(watch), await NextAsync(watch)]);

        var waiting = NextAsync(watch);
        await Products.UpdateAsync("cup", Product.Take(7));
        Assert.Equal((4, 0), await waiting);
        Assert.Equal(4, (await Products.WatchAsync("cup").FirstAsync()).Version);
    }

    [Fact]
    public async Task The_state_after_an_erasure_has_none_of_the_erased_events()
    {
        await Products.UpdateAsync("cup", Product.Add(5));
        await using var watch = Products.WatchAsync("cup").GetAsyncEnumerator();
        Assert.Equal((1, 5), await NextAsync(watch));

        await Products.EraseAsync("cup");
        await Products.UpdateAsync("cup", Product.Add(2));

        Assert.Equal((3, 2), await NextAsync(watch));
    }

    [Fact]
    public async Task A_token_ends_a_watch()
    {
        using var stop = new CancellationTokenSource();
        await using var watch = Products.WatchAsync("cup", stop.Token).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        var waiting = watch.MoveNextAsync().AsTask();

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task The_node_sends_only_the_events_of_the_key()
    {
        foreach (var key in new[] { "plate", "cup", "plate", "cup" })
        {
            await Products.UpdateAsync(key, Product.Add(1));
        }

        var events = TopicStream<long>.FollowAsync(((ActorClusterClient)Cluster).Calls, from: 1, OpenAsync, default);

        Assert.Equal([2, 4], await events.Take(2).ToListAsync());

        static Task<TopicStream<long>> OpenAsync(NodeCalls node, long first) =>
            TopicStream<long>.OpenAsync(node, new() { Topic = "products", FromOffset = first, Key = "cup" }, each => each.Offset, default);
    }

    [Fact]
    public async Task A_request_waits_for_a_state_that_does_not_last()
    {
        var hasLooked = new TaskCompletionSource();
        var waiting = Products.WaitUntilAsync("cup", cup => !hasLooked.TrySetResult() && cup?.Left >= 3, TimeSpan.FromHours(1));
        await hasLooked.Task;

        await Products.UpdateAsync("cup", _ => [new Stocked(1), new Stocked(2), new Stocked(4)]);

        Assert.Equal((2, 3), ((await waiting)!.Version, (await waiting)!.State!.Left));
    }

    [Fact]
    public async Task A_wait_tests_the_current_state_in_any_case_and_tells_a_timeout_from_a_cancellation()
    {
        await Products.UpdateAsync("cup", Product.Add(1));
        using var stop = new CancellationTokenSource();
        var canceled = Products.WaitUntilAsync("cup", _ => false, Timeout.InfiniteTimeSpan, stop.Token);

        Assert.NotNull(await Products.WaitUntilAsync("cup", cup => cup is not null, TimeSpan.Zero));
        Assert.Null(await Products.WaitUntilAsync("cup", cup => cup is null, TimeSpan.Zero));
        Assert.Null(await Products.WaitUntilAsync(Guid.NewGuid(), cup => cup is not null, TimeSpan.FromMilliseconds(50)));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
    }

    [Fact]
    public async Task A_watch_goes_on_after_the_deletion_of_its_topic()
    {
        await Products.UpdateAsync("cup", Product.Add(5));
        await using var watch = Products.WatchAsync("cup").GetAsyncEnumerator();
        await NextAsync(watch);
        await Products.UpdateAsync("cup", Product.Add(1));
        await NextAsync(watch);

        await Products.UpdateAsync("plate", Product.Add(1));
        await Cluster.Topics.DeleteAsync("products");
        await Products.UpdateAsync("cup", Product.Add(2));

        Assert.Equal((1, 2), await NextAsync(watch));
    }

    private static async Task<(long Version, int? Left)> NextAsync(IAsyncEnumerator<LoadedStream<Product?>> watch)
    {
        Assert.True(await watch.MoveNextAsync());
        return (watch.Current.Version, watch.Current.State?.Left);
    }
}
