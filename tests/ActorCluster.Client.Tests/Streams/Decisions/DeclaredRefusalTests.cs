using ActorCluster.Client;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

public sealed class DeclaredRefusalTests : ProductHost
{
    [Theory]
    [InlineData("caught")]
    [InlineData("not awaited")]
    public async Task A_decision_that_throws_dooms_its_commit(string way)
    {
        var doomed = await Assert.ThrowsAnyAsync<InvalidOperationException>(() => Cluster.CommitAsync(async commit =>
        {
            var withdrawal = commit.UpdateAsync("ann", Product.Take(500));
            await (way == "caught" ? Record.ExceptionAsync(() => withdrawal) : Task.CompletedTask);
            await commit.UpdateAsync("bob", Product.Add(500));
        }));

        Assert.Contains("TryUpdateAsync", doomed.Message);
        Assert.IsType<SoldOutException>(doomed.InnerException);
        Assert.Null(await LeftAsync("bob"));
    }

    [Fact]
    public async Task A_handler_that_catches_a_refusal_fails_its_attempt()
    {
        Script = async wish =>
        {
            await Record.ExceptionAsync(() => wish.Commit.UpdateAsync("cup", Product.Take(1)));
            wish.Commit.Put("handled", "");
        };

        Assert.Equal(1, await WishAsync());
        Assert.Null(await Cluster.Keys.GetAsync("handled"));
    }

    [Fact]
    public async Task A_load_that_fails_is_thrown_although_the_function_catches_it()
    {
        await Cluster.Topics.PublishAllAsync(
            [new EventBatch("products", [new NewEvent("FromALaterBuild", "cup", "{}")])
            {
                IsUnchecked = true,
                ExpectedVersions = new Dictionary<string, long> { ["cup"] = 0 },
            }]);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => Cluster.CommitAsync(async commit =>
        {
            await Record.ExceptionAsync(() => commit.TryUpdateAsync("cup", Product.Take(1)));
            commit.Put("sold out", "");
        }));

        Assert.Contains("FromALaterBuild", failure.Message);
        Assert.Null(await Cluster.Keys.GetAsync("sold out"));
    }

    [Fact]
    public async Task A_declared_refusal_can_be_a_value_and_the_commit_depends_on_its_state()
    {
        await Products.UpdateAsync("cup", Product.Add(1));
        List<(bool IsRefused, int Left)> results = [];

        await Cluster.CommitAsync(async commit =>
        {
            var taken = await commit.TryUpdateAsync("cup", Product.Take(2));
            results.Add((taken.Refusal is SoldOutException, taken.State!.Left));
            commit.Put("order", taken.IsRefused ? "rejected" : "accepted");
            await (results.Count == 1 ? AddElsewhereAsync(("cup", 4)) : Task.CompletedTask);
        });

        Assert.Equal([(true, 1), (false, 3)], results);
        Assert.Equal("accepted", $"{(await Cluster.Keys.GetAsync("order"))?.Value}");
    }

    [Fact]
    public async Task A_commit_goes_on_after_a_refusal_that_is_a_value()
    {
        await Cluster.CommitAsync(async commit =>
        {
            Assert.True((await commit.TryUpdateAsync("cup", "order-1", Product.Take(2))).IsRefused);
            await commit.UpdateAsync("backorders", Product.Add(2));
        });

        Assert.Equal((null, 2), (await LeftAsync("cup"), await LeftAsync("backorders")));
    }

    [Fact]
    public async Task An_exception_that_is_not_declared_is_no_value() =>
        await Assert.ThrowsAsync<ArgumentException>(() => Cluster.CommitAsync(commit => commit.TryUpdateAsync("cup", Product.Add(0))));

    [Fact]
    public void A_refusal_needs_a_class_that_no_bug_throws_and_a_client_error_s_status()
    {
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRefusal<Exception>());
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRefusal<OutcomeUnknownException>());
        Assert.Throws<ArgumentOutOfRangeException>(() => new ServiceCollection().AddRefusal<SoldOutException>(status: 500));
    }
}
