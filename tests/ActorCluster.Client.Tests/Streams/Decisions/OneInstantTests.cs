using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>Two products always have 100 units together. In a first run, a transfer comes between their loads.</summary>
public sealed class OneInstantTests : ProductHost
{
    private int _runs;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_function_runs_again_if_its_loads_never_held_together(bool throws)
    {
        await AddElsewhereAsync(("a", 10), ("b", 90));

        Assert.Equal((100, 2), (await Cluster.CommitAsync(commit => TotalAsync(commit, throws)), _runs));
    }

    [Fact]
    public async Task A_handler_that_throws_on_such_loads_uses_no_attempt()
    {
        await AddElsewhereAsync(("a", 10), ("b", 90));
        Script = async wish => wish.Commit.Put("total", $"{await TotalAsync(wish.Commit, throws: true)}");

        Assert.Equal(0, await WishAsync());
        Assert.Equal("100", $"{(await Cluster.Keys.GetAsync("total"))?.Value}");
    }

    [Fact]
    public async Task A_refusal_on_three_hundred_streams_is_confirmed_without_a_write()
    {
        var writes = 0;
        using var client = new RecordedRequests(Host)
        {
            Responding = name => Task.FromResult(name == "ReadStreams" ? 0 : Interlocked.Increment(ref writes)),
        }.NewClient();

        await Assert.ThrowsAsync<SoldOutException>(() => client.CommitAsync(async commit =>
        {
            for (var key = 0; key < 300; key++)
            {
                await commit.UpdateAsync($"{key}", Product.Add(1));
            }

            await (++_runs == 1 ? AddElsewhereAsync(("250", 1)) : Task.CompletedTask);
            await commit.UpdateAsync("last", Product.Take(1));
        }));

        Assert.Equal((2, 0), (_runs, writes));
    }

    [Fact]
    public async Task Races_for_different_streams_at_the_same_version_do_not_end_the_commit()
    {
        var booked = await Cluster.CommitAsync(async commit =>
        {
            var seat = $"seat-{++_runs}";
            await commit.UpdateAsync(seat, Product.Add(1));
            await (_runs <= 2 ? AddElsewhereAsync((seat, 1)) : Task.CompletedTask);
            return seat;
        });

        Assert.Equal("seat-3", booked);
    }

    [Theory]
    [InlineData("value")]
    [InlineData("missing")]
    public async Task Races_for_a_key_that_returns_to_its_state_do_not_end_the_commit(string condition)
    {
        await Cluster.CommitAsync(async commit =>
        {
            await (condition == "value" ? Cluster.Keys.PutAsync("lock", "free") : (Task)Cluster.Keys.DeleteAsync("lock"));
            (condition == "value" ? commit.IfValue("lock", "free") : commit.IfMissing("lock")).Put("lock", "mine");
            await (++_runs <= 2 ? Cluster.Keys.PutAsync("lock", "taken") : Task.CompletedTask);
        });

        Assert.Equal((3, "mine"), (_runs, $"{(await Cluster.Keys.GetAsync("lock"))?.Value}"));
    }

    [Fact]
    public async Task A_taken_workflow_ID_does_not_hide_a_lost_race()
    {
        await Cluster.CommitAsync(async commit =>
        {
            var seat = $"seat-{++_runs}";
            await commit.StartWorkflow("ticket", id: seat).UpdateAsync(seat, Product.Add(1));
            await (_runs <= 2 ? Cluster.CommitAsync(new AtomicCommit().StartWorkflow("ticket", id: seat)) : Task.CompletedTask);
        });

        Assert.Equal(1, await LeftAsync("seat-3"));
    }

    private async Task<int> TotalAsync(AtomicCommit commit, bool throws)
    {
        var first = await commit.LoadAsync<Product>("a");
        await (Interlocked.Increment(ref _runs) == 1 ? AddElsewhereAsync(("a", 80), ("b", -80)) : Task.CompletedTask);
        var total = first!.Left + (await commit.LoadAsync<Product>("b"))!.Left;
        return throws && total < 100 ? throw new SoldOutException() : total;
    }
}
