using ActorCluster.Client;
using ActorCluster.Client.Commits;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>A commit with a request ID of its own is applied once in seven days.</summary>
public sealed class RepeatedCommitTests : ProductHost
{
    [Fact]
    public async Task A_repeat_changes_nothing_and_names_the_instances_of_its_first_copy()
    {
        var first = await Cluster.CommitAsync("r", Commit());
        var repeat = await Cluster.CommitAsync("r", Commit());

        Assert.Equal((false, true), (first.IsRepeat, repeat.IsRepeat));
        Assert.Equal((first.Revision, first.WorkflowIds.Single()), (repeat.Revision, repeat.WorkflowIds.Single()));
        Assert.Single(repeat.Batches);
        Assert.Equal(1, await Cluster.Topics.ReadAsync("receipts").CountAsync());

        static AtomicCommit Commit() => new AtomicCommit().IfMissing("k").Put("k", "1").Publish("receipts", "k", new Receipt(1))
            .StartWorkflow("flow");
    }

    [Fact]
    public async Task A_function_that_would_refuse_by_now_is_a_repeat_and_a_refusal_is_not_remembered()
    {
        await Assert.ThrowsAsync<SoldOutException>(() => SellAsync("r"));
        await AddElsewhereAsync(("cup", 3));

        Assert.Equal((false, new(1)), await SellAsync("r"));
        Assert.Equal((true, null), await SellAsync("r"));
        await Assert.ThrowsAsync<SoldOutException>(() => SellAsync("another"));

        Task<(bool, Product?)> SellAsync(string id) => Cluster.CommitAsync(id, commit => commit.UpdateAsync("cup", Product.Take(2)));
    }

    [Fact]
    public async Task Of_concurrent_copies_one_is_applied()
    {
        var copies = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ =>
            Cluster.CommitAsync("r", async commit => { await commit.UpdateAsync("cup", Product.Add(1)); })));

        Assert.Equal((1, 1), (copies.Count(copy => !copy.IsRepeat), await LeftAsync("cup")));
    }

    [Fact]
    public async Task A_request_that_has_decided_on_nothing_is_not_decided_again()
    {
        await SellIfLeftAsync();
        await AddElsewhereAsync(("cup", 1));
        await SellIfLeftAsync();

        Assert.Equal(1, await LeftAsync("cup"));

        Task SellIfLeftAsync() => Cluster.CommitAsync("r", commit => commit.TryUpdateAsync("cup", Product.Take(1)));
    }

    [Fact]
    public async Task The_id_lasts_seven_days_and_then_a_known_update_makes_the_commit_invalid()
    {
        await DeliverAsync();
        await Host.Clock.AdvanceAsync(TimeSpan.FromDays(7) - TimeSpan.FromHours(1));
        Assert.True((await DeliverAsync()).IsRepeat);

        await Host.Clock.AdvanceAsync(TimeSpan.FromHours(2));
        await Cluster.Keys.PutAsync("now", "");

        Assert.Equal(ErrorCodes.Invalid, (await Assert.ThrowsAsync<ActorClusterException>(DeliverAsync)).Code);
        Assert.False((await Cluster.CommitAsync("r", new AtomicCommit().Put("k", "1"))).IsRepeat);

        Task<(bool IsRepeat, Product?)> DeliverAsync() =>
            Cluster.CommitAsync("r", commit => commit.UpdateAsync("cup", "r", Product.Add(1)));
    }

    [Fact]
    public async Task Two_services_can_use_one_id()
    {
        using var other = NewInstance();
        RequestIds.Of(other.Calls).Service = "shipping";
        await Cluster.CommitAsync("order-17", new AtomicCommit().Put("paid", ""));

        Assert.False((await other.CommitAsync("order-17", new AtomicCommit().Put("shipped", ""))).IsRepeat);
        Assert.Equal("shop", RequestIds.Of(((ActorClusterClient)Cluster).Calls).Service);
    }

    [Fact]
    public async Task The_client_sends_it_again_after_a_lost_response()
    {
        var commits = 0;
        var lossy = new RecordedRequests(Host)
        {
            Responding = name => name == "Commit" && ++commits == 1 ? throw new HttpRequestException("lost") : Task.CompletedTask,
        };
        using var client = lossy.NewClient();

        await client.CommitAsync("r", new AtomicCommit().Put("k", "1"));

        Assert.Equal((2, 1), (commits, (await Cluster.Keys.GetAsync("k"))!.Version));
    }

    private sealed record Receipt(int Amount);
}
