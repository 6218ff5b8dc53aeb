using ActorCluster.Client;
using ActorCluster.Client.Commits.Batching;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

public sealed class CommitDecisionTests : ProductHost
{
    [Fact]
    public async Task A_second_decision_on_a_stream_sees_the_first_and_its_refusal_changes_nothing()
    {
        await Products.UpdateAsync("cup", Product.Add(5));

        await Assert.ThrowsAsync<SoldOutException>(() => TakeTwiceAsync(4));
        Assert.Equal(5, await LeftAsync("cup"));

        Assert.Equal([3, 1], (await TakeTwiceAsync(2)).Select(product => product!.Left));
        Assert.Equal(1, await LeftAsync("cup"));

        Task<Product?[]> TakeTwiceAsync(int units) => Cluster.CommitAsync(commit =>
            Task.WhenAll(commit.UpdateAsync("cup", Product.Take(units)), commit.UpdateAsync("cup", Product.Take(units))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Headers_that_a_decision_copies_use_up_no_request_ID(bool isInCommit)
    {
        await Products.UpdateAsync("plate", "order-1", Product.Add(100));
        var cause = await Cluster.Streams.ReadAsync("products", "plate").FirstAsync();
        object[] copies = [.. Enumerable.Repeat(NewEvent.For("cup", new Stocked(1)) with { Headers = cause.Headers }, 2)];
        await (isInCommit
            ? Cluster.CommitAsync(commit => commit.UpdateAsync<Product>("cup", _ => copies))
            : (Task)Products.UpdateAsync("cup", _ => copies));

        await Products.UpdateAsync("cup", "order-1", Product.Add(10));

        Assert.Equal(12, await LeftAsync("cup"));
    }

    [Fact]
    public async Task An_event_that_Apply_rejects_stores_nothing_of_its_commit()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync("cup", Product.Add(1));
            await commit.UpdateAsync("cup", Product.Add(0));
        }));

        Assert.Equal(0, (await Products.LoadAsync("cup")).Version);
    }

    [Theory]
    [InlineData("loaded")]
    [InlineData("updated")]
    public async Task The_function_runs_again_if_a_stream_has_changed(string changed)
    {
        var runs = 0;
        var seen = await Cluster.CommitAsync(async commit =>
        {
            var loaded = await commit.LoadAsync<Product>("loaded");
            var updated = await commit.UpdateAsync("updated", Product.Add(1));
            await (++runs == 1 ? Products.UpdateAsync(changed, "other", Product.Add(10)) : Task.CompletedTask);
            return (loaded?.Left ?? 0) + updated!.Left;
        });

        Assert.Equal((2, 11), (runs, seen));
    }

    [Fact]
    public async Task A_condition_that_stays_false_ends_the_call()
    {
        var runs = 0;
        var conflict = await Assert.ThrowsAsync<ActorClusterException>(() => Cluster.CommitAsync(commit =>
        {
            runs++;
            return commit.IfExists("missing").UpdateAsync("cup", Product.Add(1));
        }));

        Assert.Equal((ErrorCodes.Conflict, 2, null), (conflict.Code, runs, await LeftAsync("cup")));
    }

    [Fact]
    public async Task A_repeated_request_is_not_decided_again()
    {
        for (var times = 0; times < 2; times++)
        {
            Assert.Equal(new(3), await Cluster.CommitAsync(commit => commit.UpdateAsync("cup", "request-1", Product.Add(3))));
        }

        Assert.Equal(new(3), (await Products.UpdateAsync("cup", "request-1", Product.Add(3))).State);
    }

    [Fact]
    public async Task A_request_that_one_commit_repeats_is_decided_once() =>
        Assert.Equal(new(1), await Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync("cup", "request-1", Product.Add(1));
            return await commit.UpdateAsync("cup", "request-1", Product.Add(10));
        }));

    [Theory]
    [InlineData("store")]
    [InlineData("commit")]
    public async Task An_update_beside_the_function_s_commit_is_refused(string way)
    {
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync("cup", Product.Add(1));
            await (way == "store"
                ? Products.UpdateAsync("cup", Product.Add(10))
                : (Task)Cluster.CommitAsync(inner => inner.UpdateAsync("cup", Product.Add(10))));
        }));

        Assert.Contains("commit.UpdateAsync<Product>", refused.Message);
        Assert.Null(await LeftAsync("cup"));
    }

    [Fact]
    public async Task A_commit_that_has_lost_goes_before_later_updates()
    {
        var updates = new List<Task>();

        await Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync("cup", Product.Add(100));

            // Each run is slower than an update. From the second on, that update must wait.
            updates.Add(Products.UpdateAsync("cup", $"quick-{updates.Count}", Product.Add(1)));
            await (updates.Count == 1 ? updates[0] : Task.WhenAny(updates[^1], TenWritesAsync()));
        });
        await Task.WhenAll(updates);

        Assert.InRange(updates.Count, 2, 10);
        Assert.Equal(100 + updates.Count, await LeftAsync("cup"));

        async Task TenWritesAsync()
        {
            for (var times = 0; times < 10; times++)
            {
                await Cluster.Keys.PutAsync("elsewhere", "");
            }
        }
    }

    [Fact]
    public async Task A_commit_that_has_lost_ends_its_turn_when_it_returns()
    {
        var runs = 0;

        await Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync("cup", Product.Add(100));
            await (++runs == 1 ? AddElsewhereAsync(("cup", 1)) : Task.CompletedTask);
        });

        var calls = ((ActorClusterClient)Cluster).Calls.Pinned();
        Assert.Equal(2, runs);
        Assert.False(StreamQueues.Of(calls).IsBusy([new(calls.Space, "products", "cup")]));
    }

    [Fact]
    public async Task Transfers_in_both_directions_take_turns_and_keep_the_sum()
    {
        await Task.WhenAll(Products.UpdateAsync("a", Product.Add(100)), Products.UpdateAsync("b", Product.Add(100)));
        var runs = 0;

        await Task.WhenAll(Enumerable.Range(0, 100).Select(number => Cluster.CommitAsync(async commit =>
        {
            Interlocked.Increment(ref runs);
            await commit.UpdateAsync(number % 4 == 0 ? "a" : "b", Product.Take(1));
            await commit.UpdateAsync(number % 4 == 0 ? "b" : "a", Product.Add(1));
        })));

        Assert.Equal((150, 50), (await LeftAsync("a"), await LeftAsync("b")));
        Assert.InRange(runs, 100, 320);
    }

    [Fact]
    public async Task Two_instances_sell_no_more_than_the_stock()
    {
        await Products.UpdateAsync("cup", Product.Add(30));
        using var other = NewInstance();

        var failures = await Task.WhenAll(Enumerable.Range(0, 40).Select(number => Record.ExceptionAsync(() =>
            (number % 2 == 0 ? Cluster : other).CommitAsync(commit => commit.UpdateAsync("cup", Product.Take(1))))));

        Assert.Equal(10, failures.Count(failure => failure is SoldOutException));
        Assert.Equal((30, 0), (failures.Count(failure => failure is null), await LeftAsync("cup")));
    }

    [Fact]
    public async Task A_hundred_handlers_for_one_product_use_no_attempt()
    {
        await Products.UpdateAsync("cup", Product.Add(60));
        var runs = 0;
        Script = async wish =>
        {
            Interlocked.Increment(ref runs);
            if ((await wish.Commit.TryUpdateAsync(wish.Data.Product, Product.Take(1))).IsRefused)
            {
                wish.Commit.Put($"refused/{wish.Key}", "");
                return;
            }

            await wish.Commit.UpdateAsync("sold", Product.Add(1));
        };

        Assert.Equal(0, await WishAsync(times: 100));
        Assert.Equal((0, 60), (await LeftAsync("cup"), await LeftAsync("sold")));
        Assert.InRange(runs, 100, 320);
    }

    [Fact]
    public async Task A_decision_that_is_not_awaited_fails_its_commit()
    {
        var deciding = new TaskCompletionSource();
        using var mayEnd = new ManualResetEventSlim();

        var mistake = await Assert.ThrowsAnyAsync<InvalidOperationException>(() => Cluster.CommitAsync(commit =>
        {
            _ = Task.Run(() => commit.Put("key", "").UpdateAsync<Product>("cup", _ =>
            {
                Task.Run(deciding.SetResult);
                mayEnd.Wait();
                return [];
            }));
            return deciding.Task;
        }));
        mayEnd.Set();

        Assert.Contains("await it", mistake.Message);
        Assert.Null(await Cluster.Keys.GetAsync("key"));
    }

    [Fact]
    public async Task Only_a_commit_that_can_run_again_decides_and_only_the_client_sends_it()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => new AtomicCommit().UpdateAsync("cup", Product.Add(1)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Cluster.CommitAsync(commit => Cluster.CommitAsync(commit.Put("k", ""))));
    }
}
