using ActorCluster.Client;
using ActorCluster.Client.Commits;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>A commit decides as a store does: with few calls, one limit, and the state that a later load gives.</summary>
public sealed class OneEngineTests : ProductHost
{
    [Fact]
    public async Task Many_streams_are_updated_with_one_load_and_a_repeated_key_sees_its_events()
    {
        await AddElsewhereAsync(("p0", 5));
        var requests = new RecordedRequests(Host);
        using var client = requests.NewClient();

        var states = await client.CommitAsync(commit => commit.UpdateManyAsync<Product>([.. Keys(50), "p0"], (_, _) => [new Stocked(1)]));

        Assert.Equal([6, .. Enumerable.Repeat(1, 49), 7], states.Select(product => product!.Left));
        Assert.Equal(["ReadStreams", "Commit"], requests.Names.Where(name => name is "ReadStreams" or "Read" or "Commit"));
        Assert.Equal(7, await LeftAsync("p0"));
    }

    [Fact]
    public async Task A_refusal_of_one_among_many_streams_stores_nothing()
    {
        await AddElsewhereAsync(("p0", 5));

        await Assert.ThrowsAsync<SoldOutException>(() =>
            Cluster.CommitAsync(commit => commit.UpdateManyAsync<Product>(Keys(2), (_, product) => Product.Take(1)(product))));

        Assert.Equal(5, await LeftAsync("p0"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(71)]
    [InlineData(CommitDraft.MaxStreams)]
    public async Task The_limit_on_streams_does_not_depend_on_how_many_of_them_change(int changed)
    {
        var changing = Keys(changed).ToHashSet();

        await UpdateAsync(CommitDraft.MaxStreams);
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => UpdateAsync(CommitDraft.MaxStreams + 1));

        Assert.Contains("at most 1000 fit", failure.Message);
        Assert.Equal(changed == 0 ? null : 1, await LeftAsync("p0"));

        Task UpdateAsync(int streams) => Cluster.CommitAsync(commit =>
            commit.UpdateManyAsync<Product>(Keys(streams), (key, _) => changing.Contains(key) ? [new Stocked(1)] : []));
    }

    [Fact]
    public async Task Commits_and_a_stores_updates_of_one_stream_share_their_appends()
    {
        const int Callers = 32;
        var firstAppend = new TaskCompletionSource();
        var requests = new RecordedRequests(Host) { Responding = name => IsAppend(name) ? firstAppend.Task : Task.CompletedTask };
        using var client = requests.NewClient();
        var store = client.Streams.Of<Product>();

        var calls = Enumerable.Range(0, Callers).Select(async caller => caller % 2 == 0
            ? await client.CommitAsync(commit => commit.UpdateAsync("hot", Product.Add(1)))
            : (await store.UpdateAsync("hot", Product.Add(1))).State).ToList();
        firstAppend.SetResult();

        Assert.Equal(Enumerable.Range(1, Callers), (await Task.WhenAll(calls)).Select(product => product!.Left).Order());
        Assert.InRange(requests.Names.Count(IsAppend), 1, Callers / 2);

        static bool IsAppend(string name) => name is "Commit" or "Publish";
    }

    [Fact]
    public async Task A_commit_returns_no_state_that_would_depend_on_the_offset_of_a_new_event()
    {
        var refusal = await Assert.ThrowsAnyAsync<InvalidOperationException>(() =>
            Cluster.CommitAsync(commit => commit.UpdateAsync<Invoice>("refused", _ => [new Issued()])));
        await Cluster.CommitAsync(commit => commit.DecideAsync<Invoice>("first", _ => [new Issued()]));
        var invoices = Cluster.Streams.Of<Invoice>();
        var second = await invoices.UpdateAsync("second", _ => [new Issued()]);

        Assert.Contains("DecideAsync", refusal.Message);
        Assert.Null((await invoices.LoadAsync("refused")).State);
        Assert.Equal(1, (await invoices.LoadAsync("first")).State!.Number);
        Assert.Equal((await invoices.LoadAsync("second")).State, second.State);
    }

    [Fact]
    public async Task Many_streams_decide_again_if_one_without_events_has_changed()
    {
        var runs = 0;

        var states = await Cluster.CommitAsync(async commit =>
        {
            var decided = await commit.UpdateManyAsync<Product>(Keys(2), (key, _) => key == "p0" ? [new Stocked(1)] : []);
            await (++runs == 1 ? AddElsewhereAsync(("p1", 5)) : Task.CompletedTask);
            return decided;
        });

        Assert.Equal([1, 5], states.Select(product => product?.Left));
    }

    [Fact]
    public async Task A_delayed_event_of_the_commit_is_no_part_of_a_state()
    {
        var later = new EventBatch("products", [NewEvent.For("cup", new Stocked(5))]) { Delay = TimeSpan.FromDays(1), IsUnchecked = true };

        var state = await Cluster.CommitAsync(commit => commit.Publish(later).UpdateAsync("cup", Product.Add(1)));

        Assert.Equal((1, 1), (state!.Left, await LeftAsync("cup")));
    }

    [Fact]
    public async Task A_handler_gets_no_state_that_would_depend_on_a_message_ID_that_is_derived_later()
    {
        Exception? failure = null;
        Script = async wish => failure = await Record.ExceptionAsync(() => wish.Commit.UpdateAsync<Letter>("handled", _ => [new Sent()]));

        var requested = await Cluster.CommitAsync(commit => commit.UpdateAsync<Letter>("requested", _ => [new Sent()]));
        await WishAsync();

        Assert.Equal((await Cluster.Streams.Of<Letter>().LoadAsync("requested")).State, requested);
        Assert.Contains("message ID", failure?.Message);
    }

    private static IEnumerable<string> Keys(int count) => Enumerable.Range(0, count).Select(number => $"p{number}");

    [Topic("invoices")]
    private sealed record Issued;

    [Topic("letters")]
    private sealed record Sent;

    private sealed record Letter(string? Reference)
    {
        public static Letter Create(Sent sent, StreamEvent stored) => new(stored.MessageId);
    }

    private sealed record Invoice(long Number, DateTimeOffset At)
    {
        public static Invoice Create(Issued issued, StreamEvent stored) => new(stored.Offset, stored.OriginalAt);
    }
}
