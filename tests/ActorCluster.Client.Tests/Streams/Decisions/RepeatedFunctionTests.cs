using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>A function whose commit is a repeat by its own message IDs returns the states that a load gives.</summary>
public sealed class RepeatedFunctionTests : ProductHost
{
    [Theory]
    [InlineData("nothing")]
    [InlineData("a key")]
    [InlineData("a stream")]
    public async Task A_repeat_returns_the_stored_state_and_writes_nothing(string further)
    {
        var first = await DeliverAsync();
        await Cluster.Keys.DeleteAsync("delivered");
        var repeat = await DeliverAsync();

        Assert.Equal((5, 5, 5), (first, repeat, await LeftAsync("cup")));
        Assert.Null(await Cluster.Keys.GetAsync("delivered"));

        Task<int> DeliverAsync() => Cluster.CommitAsync(async commit =>
        {
            var cup = await commit.UpdateAsync<Product>("cup", _ => [Once("cup", 5)]);
            if (further == "a key")
            {
                commit.Put("delivered", "1");
            }
            else if (further == "a stream")
            {
                await commit.UpdateAsync<Product>("plate", _ => [Once("plate", 1)]);
            }

            return cup!.Left;
        });
    }

    [Fact]
    public async Task A_repeat_keeps_the_refusal_of_another_stream()
    {
        Assert.Equal((5, true), await DeliverAsync());
        Assert.Equal((5, true), await DeliverAsync());

        Task<(int, bool)> DeliverAsync() => Cluster.CommitAsync(async commit =>
        {
            var cup = await commit.UpdateAsync<Product>("cup", _ => [Once("cup", 5)]);
            return (cup!.Left, (await commit.TryUpdateAsync("plate", Product.Take(1))).IsRefused);
        });
    }

    [Fact]
    public async Task A_commit_that_repeats_its_own_lost_attempt_does_not_run_on_its_own_events()
    {
        await AddElsewhereAsync(("cup", 1));
        var commits = 0;
        var lossy = new RecordedRequests(Host)
        {
            Responding = name => name == "Commit" && ++commits == 1 ? throw new HttpRequestException("lost") : Task.CompletedTask,
        };
        using var client = lossy.NewClient();

        var sold = await client.CommitAsync(async commit => (await commit.LoadAsync<Product>("cup"))!.Left > 0
            ? await commit.UpdateAsync<Product>("cup", _ => [Once("cup", -1)])
            : throw new SoldOutException());

        Assert.Equal((2, 0, 0), (commits, sold!.Left, await LeftAsync("cup")));
    }

    private static NewEvent Once(string key, int units) => NewEvent.For(key, new Stocked(units)) with { MessageId = key };
}
