using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>The request ID of an update covers its whole commit, and lasts as long as its events.</summary>
public sealed class RepeatedRequestTests : ProductHost
{
    [Fact]
    public async Task A_retry_after_any_number_of_other_requests_is_not_decided_again()
    {
        await Products.UpdateAsync("cup", "first", Product.Add(1_000_000));
        await Task.WhenAll(Enumerable.Range(0, 3000).Select(index => Products.UpdateAsync("cup", $"{index % 1500}", Product.Add(1))));
        using var other = NewInstance();

        foreach (var store in new[] { Products, Products.ExpectingNew(), other.Streams.Of<Product>() })
        {
            var repeat = await store.UpdateAsync("cup", "first", Product.Take(int.MaxValue));
            Assert.Equal(new(1_001_500), repeat.State);
        }
    }

    [Theory]
    [InlineData("cup", "plate")]
    [InlineData("plate", "cup")]
    [InlineData("cup", "cup")]
    public async Task A_repeat_applies_no_part_and_returns_the_stored_states(string withoutId, string withId)
    {
        var first = await DeliverAsync();
        await Cluster.Keys.DeleteAsync("delivered");

        Assert.Equal(first, await DeliverAsync());
        Assert.Equal(withoutId == withId ? 7 : 2, await LeftAsync(withoutId));
        Assert.Null(await Cluster.Keys.GetAsync("delivered"));

        Task<int> DeliverAsync() => Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync(withoutId, Product.Add(1));
            await commit.UpdateAsync(withId, "r", Product.Add(5));
            commit.Put("delivered", "1");
            return (await commit.UpdateAsync(withoutId, Product.Add(1)))!.Left;
        });
    }

    [Fact]
    public async Task A_repeat_does_not_fail_on_its_own_events()
    {
        await DeliverAsync();
        await DeliverAsync();

        Assert.Equal(5, await LeftAsync("cup"));

        Task DeliverAsync() => Cluster.CommitAsync(async commit =>
        {
            var cup = await commit.UpdateAsync("cup", Product.Add(5));
            await commit.UpdateAsync("plate", "r", Product.Add(5));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(cup!.Left, 5);
        });
    }

    [Theory]
    [InlineData("old", "new")]
    [InlineData("new", "old")]
    public async Task A_commit_with_a_known_and_a_new_id_is_invalid(string first, string second)
    {
        await Products.UpdateAsync("cup", "old", Product.Add(1));

        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync("cup", first, Product.Add(10));
            await commit.UpdateAsync("cup", second, Product.Add(100));
        }));

        Assert.Equal((ErrorCodes.Invalid, 1), (failure.Code, await LeftAsync("cup")));
    }

    [Fact]
    public async Task An_update_that_has_no_events_does_not_make_a_repeat_invalid()
    {
        for (var copy = 0; copy < 2; copy++)
        {
            await Cluster.CommitAsync(async commit =>
            {
                await commit.UpdateAsync("cup", "r", Product.Add(1));
                await commit.TryUpdateAsync("plate", "r", Product.Take(1));
            });
        }

        Assert.Equal(1, await LeftAsync("cup"));
    }

    [Theory]
    [InlineData("cup")]
    [InlineData("plate")]
    public async Task A_copy_that_is_applied_between_two_updates_makes_a_repeat(string second)
    {
        using var other = NewInstance();
        var runs = 0;

        await DeliverAsync(Cluster);

        Assert.Equal(second == "cup" ? 11 : 1, await LeftAsync("cup"));

        Task DeliverAsync(IActorCluster cluster) => cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync("cup", "a", Product.Add(1));
            await (++runs == 1 ? DeliverAsync(other) : Task.CompletedTask);
            await commit.UpdateAsync(second, "b", Product.Add(10));
        });
    }

    [Fact]
    public async Task A_handler_s_repeat_only_acknowledges_its_event()
    {
        Script = async wish =>
        {
            await wish.Commit.UpdateAsync("plate", Product.Add(1));
            await wish.Commit.UpdateAsync("cup", "once", Product.Add(1));
        };

        Assert.Equal(0, await WishAsync(times: 5));
        Assert.Equal((1, 1), (await LeftAsync("cup"), await LeftAsync("plate")));
    }

    [Fact]
    public async Task A_handler_s_partial_repeat_fails_its_attempt()
    {
        await Products.UpdateAsync("cup", "old", Product.Add(1));
        Script = async wish =>
        {
            await wish.Commit.UpdateAsync("cup", "old", Product.Add(1));
            await wish.Commit.UpdateAsync("plate", "new", Product.Add(1));
        };

        Assert.Equal(1, await WishAsync());
        Assert.Null(await LeftAsync("plate"));
    }

    [Fact]
    public async Task An_id_ends_with_an_erasure_but_outlasts_a_forgetting()
    {
        foreach (var key in new[] { "erased", "forgotten" })
        {
            await Products.UpdateAsync(key, "r", Product.Add(1));
            await Products.UpdateAsync(key, _ => Enumerable.Repeat(new Stocked(1), 1001));
        }

        await Products.EraseAsync("erased");
        await Products.ForgetAsync("forgotten");

        Assert.Equal(new(1), (await Products.UpdateAsync("erased", "r", Product.Add(1))).State);
        var late = await Assert.ThrowsAsync<ActorClusterException>(() => Products.UpdateAsync("forgotten", "r", Product.Add(1)));
        Assert.Equal(ErrorCodes.NotFound, late.Code);
    }
}
