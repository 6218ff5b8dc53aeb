using ActorCluster.Client;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Tests.Client.Streams.Caching;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>Decisions that skip their read. Each outcome must be that of the current state, however outdated the cache is.</summary>
public sealed class CachedDecisionTests : ProductHost
{
    private RecordedRequests Requests => field ??= new(Host);

    private ActorClusterClient Own => field ??= Requests.NewClient();

    private IAggregateStore<Product> Store => Own.Streams.Of<Product>();

    [Theory]
    [InlineData("store")]
    [InlineData("commit")]
    public async Task A_decision_on_a_current_cache_takes_one_call(string way)
    {
        await Store.UpdateAsync("cup", Product.Add(5));

        Assert.Equal("Commit", await CallsOfAsync(() => UpdateAsync(Own, way, Product.Take(2))));
        Assert.Equal(3, await LeftAsync("cup"));
    }

    [Fact]
    public async Task A_stream_is_read_now_and_then_and_after_a_commit_with_other_parts()
    {
        await Store.UpdateAsync("cup", Product.Add(1));
        for (var update = 0; update < UnreadStates.Run; update++)
        {
            Assert.Equal("Commit", await CallsOfAsync(() => Store.UpdateAsync("cup", Product.Add(1))));
        }

        Assert.Equal("ReadStreams Publish", await CallsOfAsync(() => Store.UpdateAsync("cup", Product.Add(1))));
        Assert.Equal("Commit", await CallsOfAsync(() => UpdateAsync(Own, "commit", Product.Add(1))));
        Assert.Equal("Commit", await CallsOfAsync(AddAndPutAsync));
        Assert.Equal("ReadStreams Commit", await CallsOfAsync(AddAndPutAsync));

        Task AddAndPutAsync() => Own.CommitAsync(commit => commit.Put("added", "cup").UpdateAsync("cup", Product.Add(1)));
    }

    [Fact]
    public async Task Instances_that_share_a_stream_waste_one_commit_and_then_read_first()
    {
        await Store.UpdateAsync("cup", Product.Add(1));
        List<string> calls = [];
        for (var update = 0; update < 3 * UnreadStates.Run; update++)
        {
            await AddElsewhereAsync(("cup", 1));
            calls.Add(await CallsOfAsync(() => Store.UpdateAsync("cup", Product.Add(1))));
        }

        Assert.Equal(["Commit ReadStreams Publish", "ReadStreams Publish"], calls.Distinct());
        Assert.Single(calls, each => each.StartsWith("Commit", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("store")]
    [InlineData("commit")]
    public async Task Neither_a_refusal_nor_an_outcome_without_events_comes_from_the_cache(string way)
    {
        using var idle = NewInstance();
        await Store.UpdateAsync("cup", Product.Add(1));
        await UpdateAsync(idle, "store", Product.Add(1));
        await AddElsewhereAsync(("cup", 8));

        Assert.Equal(10, await UpdateAsync(idle, way, _ => []));
        Assert.Equal(5, await UpdateAsync(Own, way, Product.Take(5)));
    }

    /// <summary>The stream has the cached version again, and after a restore the same offset too.</summary>
    [Theory]
    [InlineData("store", "erased")]
    [InlineData("store", "topic deleted")]
    [InlineData("store", "restored")]
    [InlineData("commit", "erased")]
    [InlineData("commit", "topic deleted")]
    [InlineData("commit", "restored")]
    public async Task A_cached_state_does_not_look_current_in_a_stream_that_has_begun_anew(string way, string fate)
    {
        await using var successor = await ActorClusterTestHost.StartAsync(services => services.AddActorClusterService("shop"));
        using var route = new SwitchedRequests(Host);
        using var client = route.NewClient();
        await UpdateAsync(client, "store", Product.Add(100));
        var cluster = fate == "restored" ? successor.Cluster : Cluster;
        switch (fate)
        {
            case "erased":
                await Products.EraseAsync("cup");
                break;
            case "topic deleted":
                await Cluster.Topics.DeleteAsync("products");
                break;
            default:
                route.SwitchTo(successor);
                break;
        }

        await UpdateAsync(cluster, "store", Product.Add(1));

        await Assert.ThrowsAsync<SoldOutException>(() => UpdateAsync(client, way, Product.Take(50)));
        Assert.Equal(1, (await cluster.Streams.Of<Product>().LoadAsync("cup")).State!.Left);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cached_state_does_not_look_current_in_another_incarnation_of_its_space(bool isRestored)
    {
        await Cluster.Spaces.CreateAsync("tenant");
        using var backup = new MemoryStream();
        await Cluster.InSpace("tenant").Backups.SaveAsync(backup);
        await UpdateAsync(Own.InSpace("tenant"), "store", Product.Add(100));
        Assert.Equal("Commit", await CallsOfAsync(() => UpdateAsync(Own.InSpace("tenant"), "store", Product.Add(100))));
        await Cluster.Spaces.DeleteAsync("tenant");
        backup.Position = 0;
        await (isRestored ? Cluster.Spaces.RestoreAsync("tenant", backup) : Cluster.Spaces.CreateAsync("tenant"));
        await UpdateAsync(Cluster.InSpace("tenant"), "store", Product.Add(1));
        await UpdateAsync(Cluster.InSpace("tenant"), "store", Product.Add(1));

        await Assert.ThrowsAsync<SoldOutException>(() => UpdateAsync(Own.InSpace("tenant"), "store", Product.Take(50)));
    }

    [Theory]
    [InlineData("store")]
    [InlineData("commit")]
    public async Task Events_that_the_cluster_refuses_fail_the_call_only_if_they_come_from_the_current_state(string way)
    {
        Dictionary<string, string> headers = new() { ["note"] = new('x', 5 << 20) };
        var oversized = NewEvent.For("cup", new Stocked(1)) with { Headers = headers };
        await Store.UpdateAsync("cup", Product.Add(1));
        await AddElsewhereAsync(("cup", 8));

        Assert.Equal(10, await UpdateAsync(Own, way, product => product!.Left == 1 ? [oversized] : [new Stocked(1)]));
        await Assert.ThrowsAsync<ActorClusterException>(() => UpdateAsync(Own, way, _ => [oversized]));
    }

    [Fact]
    public async Task A_client_reads_first_again_after_a_restore_has_undone_the_log_format()
    {
        await using var earlier = await ActorClusterTestHost.StartAsync();
        using var route = new SwitchedRequests(Host);
        using var client = route.NewClient();
        var store = client.Streams.Of<Product>().ExpectingNew();
        await store.UpdateAsync("cup", Product.Add(1));
        route.SwitchTo(earlier);
        await store.UpdateAsync("cup", Product.Add(1));
        var runs = 0;

        await store.UpdateAsync("plate", _ => [new Stocked(++runs)]);

        Assert.Equal(1, runs);
    }

    [Fact]
    public async Task A_function_s_exception_after_a_cached_decision_is_confirmed()
    {
        await Store.UpdateAsync("cup", Product.Add(1));
        await Cluster.Topics.DeleteAsync("products");
        await AddElsewhereAsync(("cup", 8));

        var left = await Own.CommitAsync(async commit =>
            await commit.UpdateAsync("cup", Product.Add(1)) is { Left: > 5 } plenty ? plenty.Left : throw new SoldOutException());

        Assert.Equal(9, left);
    }

    [Fact]
    public async Task A_load_in_a_commit_never_returns_an_outdated_state()
    {
        await Store.UpdateAsync("cup", Product.Add(1));
        await Store.UpdateAsync("plate", Product.Add(1));
        await AddElsewhereAsync(("cup", 8), ("plate", 8));
        List<int> seen = [];

        await Own.CommitAsync(async commit =>
        {
            await commit.UpdateAsync("cup", Product.Add(1));
            seen.Add((await commit.LoadAsync<Product>("plate"))!.Left);
            seen.Add((await commit.LoadAsync<Product>("cup"))!.Left);
        });

        Assert.Equal([9, 9, 10], seen);
    }

    [Fact]
    public async Task A_caller_that_expects_a_new_stream_saves_the_read_and_gets_the_same_results()
    {
        await AddElsewhereAsync(("plate", 8), ("erased", 8));
        await Products.EraseAsync("erased");
        var store = Store.ExpectingNew();
        await store.UpdateAsync("first", Product.Add(1));

        Assert.Equal("Commit", await CallsOfAsync(() => store.UpdateAsync("cup", Product.Add(1))));
        Assert.Equal(3, (await store.UpdateAsync("erased", Product.Add(1))).Version);
        Assert.Equal(6, (await store.UpdateAsync("plate", Product.Take(2))).State!.Left);
    }

    [Fact]
    public async Task A_request_and_a_message_ID_that_the_cache_has_not_seen_are_not_applied_again()
    {
        using var other = NewInstance();
        NewEvent[] delivery = [NewEvent.For("plate", new Stocked(1)) with { MessageId = "delivery" }];
        await Store.UpdateAsync("cup", Product.Add(1));
        await other.Streams.Of<Product>().UpdateAsync("plate", _ => delivery);
        await other.Streams.Of<Product>().ExpectingNew().UpdateAsync("plate", _ => delivery);
        await other.Streams.Of<Product>().UpdateAsync("cup", "order", Product.Add(10));

        await Store.UpdateAsync("cup", "order", Product.Add(10));

        Assert.Equal((11, 1), (await LeftAsync("cup"), await LeftAsync("plate")));
    }

    [Fact]
    public async Task A_known_message_ID_is_a_repeat_only_if_the_current_state_leads_to_it()
    {
        var delivery = NewEvent.For("cup", new Stocked(8)) with { MessageId = "delivery" };
        await Store.UpdateAsync("cup", Product.Add(1));
        await Products.UpdateAsync("cup", _ => [delivery]);

        Assert.Equal(10, await UpdateAsync(Own, "store", product => product!.Left == 1 ? [delivery] : [new Stocked(1)]));
    }

    [Theory]
    [InlineData(false, 101)]
    [InlineData(true, 9)]
    public async Task An_update_whose_response_is_lost_is_stored_once(bool hasBegunAnew, int left)
    {
        var commits = 0;
        var lossy = new RecordedRequests(Host)
        {
            Responding = name => name == "Commit" && ++commits == 1 ? throw new HttpRequestException("lost") : Task.CompletedTask,
        };
        using var client = lossy.NewClient();
        await UpdateAsync(client, "store", Product.Add(100));
        if (hasBegunAnew)
        {
            await Cluster.Topics.DeleteAsync("products");
            await AddElsewhereAsync(("cup", 8));
        }

        Assert.Equal((left, left, 2), (await UpdateAsync(client, "store", Product.Add(1)), await LeftAsync("cup"), commits));
    }

    [Fact]
    public async Task A_snapshot_that_is_due_is_stored()
    {
        for (var update = 0; update < 4; update++)
        {
            await Own.Streams.Of<Tally>().UpdateAsync("cup", _ => [new Stocked(1)]);
        }

        Assert.Contains("snapshot", Requests.Names);
    }

    [Fact]
    public async Task A_load_of_an_earlier_time_does_not_take_the_state_after_an_update()
    {
        await Store.UpdateAsync("cup", Product.Add(1));
        var between = Host.Clock.Now.AddMinutes(30);
        await Host.Clock.AdvanceAsync(TimeSpan.FromHours(1));
        await Store.UpdateAsync("cup", Product.Add(1));

        Assert.Equal(1, (await Store.LoadAtAsync("cup", between)).State!.Left);
    }

    [Fact]
    public async Task A_commit_changes_more_cached_streams_than_it_could_have_conditions()
    {
        var keys = Enumerable.Range(0, 130).Select(number => $"{number}").ToList();
        await Task.WhenAll(keys.Select(key => Store.UpdateAsync(key, Product.Add(1))));

        var calls = await CallsOfAsync(() =>
            Own.CommitAsync(commit => Task.WhenAll(keys.Select(key => commit.UpdateAsync(key, Product.Add(1))))));

        Assert.Equal("Commit", calls);
    }

    [Fact]
    public async Task A_host_with_the_defaults_decides_on_its_cache_first()
    {
        await Products.UpdateAsync("cup", Product.Add(1));
        await AddElsewhereAsync(("cup", 1));
        List<int> seen = [];

        await Products.UpdateAsync("cup", product =>
        {
            seen.Add(product!.Left);
            return [new Stocked(1)];
        });

        Assert.Equal([1, 2], seen);
    }

    private static async Task<int?> UpdateAsync(IActorCluster cluster, string way, Func<Product?, object[]> decide) => way == "store"
        ? (await cluster.Streams.Of<Product>().UpdateAsync("cup", decide)).State?.Left
        : (await cluster.CommitAsync(commit => commit.UpdateAsync("cup", decide)))?.Left;

    private async Task<string> CallsOfAsync(Func<Task> work)
    {
        Requests.Names.Clear();
        await work();
        return string.Join(' ', Requests.Names);
    }

    [Aggregate(SnapshotEvery = 3)]
    public sealed class Tally
    {
        public int Units { get; set; }

        public void Apply(Stocked stocked) => Units += stocked.Units;
    }
}
