using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Streams;

public sealed class AggregateStoreTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    private readonly Guid _id = Guid.NewGuid();

    [Topic("tabs")]
    private interface ITabEvent;

    private string Key => $"{_id}";

    private IAggregateStore<Tab> Tabs => Cluster.Streams.Of<Tab>();

    [Fact]
    public async Task Each_way_to_create_an_aggregate_gives_its_state_key_and_version()
    {
        var updated = await Tabs.UpdateAsync(Key, tab => tab is null ? [new TabOpened(100), new Drank(30)] : []);
        var constructed = (await Cluster.Streams.Of<Constructed>().LoadAsync(Key)).State!;
        var hidden = (await Cluster.Streams.Of<Hidden>().LoadAsync(Key)).State!;

        Assert.Equal(new Tab(_id, 70, 2), updated.State);
        Assert.Equal(new Tab(_id, 100, 1), (await Tabs.LoadAtAsync(Key, 1)).State);
        Assert.Equal((Key, 70, 2L), (constructed.Id, constructed.Credit, constructed.Version));
        Assert.Equal((Key, 70, 2L), (hidden.Id, hidden.Credit, hidden.Version));
    }

    [Fact]
    public async Task An_empty_or_erased_stream_has_no_state_and_can_begin()
    {
        Assert.Null((await Tabs.LoadAsync(Key)).State);
        await Cluster.CommitAsync(commit => commit.UpdateAsync<Tab>(Key, _ => [new TabOpened(1)]));
        Assert.Equal(1, await Tabs.EraseAsync(Key));

        Assert.Null((await Tabs.LoadAsync(Key)).State);
        Assert.Equal(new Tab(_id, 2, 3), (await Tabs.UpdateAsync(Key, _ => [new TabOpened(2)])).State);
    }

    [Fact]
    public async Task Events_that_could_not_be_loaded_are_not_appended()
    {
        await AssertRefusedAsync("cannot begin with the event 'Drank'", Key, new Drank(1));
        await AssertRefusedAsync("no Apply for events of type 'TabOpened'", Key, new TabOpened(1), new TabOpened(2));
        await AssertRefusedAsync("this stream exists already", Key, new TabOpened(1), new TabOpened(2));
        await AssertRefusedAsync("derive the event's class from ITabEvent", Key, new TabOpened(1), new SlateWiped(1));
        await AssertRefusedAsync("'ann' is not a Guid", "ann", new TabOpened(1));

        async Task AssertRefusedAsync(string problem, string key, params object[] events)
        {
            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => Tabs.UpdateAsync(key, _ => events));
            Assert.Contains(problem, refusal.Message);
            Assert.Equal(0, (await Tabs.LoadAsync(key)).Version);
        }
    }

    [Fact]
    public async Task An_asynchronous_decision_runs_again_after_another_writer_but_not_for_a_repeat()
    {
        List<int?> seen = [];
        for (var request = 0; request < 2; request++)
        {
            var updated = await Tabs.UpdateAsync(Key, "request", async tab =>
            {
                seen.Add(tab?.Credit);
                await Tabs.UpdateAsync(Key, other => other is null ? [new TabOpened(10)] : []);
                return tab is null ? [new TabOpened(99)] : [new Drank(1)];
            });
            Assert.Equal(9, updated.State!.Credit);
        }

        Assert.Equal([null, 10], seen);
    }

    [Fact]
    public async Task A_commit_stores_snapshots_also_of_a_class_with_a_private_constructor()
    {
        var store = Cluster.Streams.Of<Hidden>();
        await store.UpdateAsync(Key, _ => [new TabOpened(100), .. Enumerable.Repeat(new Drank(1), 9)]);
        await Cluster.CommitAsync(commit => commit.UpdateAsync<Hidden>(Key, _ => [new Drank(1)]));

        using var other = NewInstance();
        var applied = AppliedEvents.StartCounting();
        Assert.Equal(90, (await other.Streams.Of<Hidden>().LoadAtAsync(Key, version: 11)).State!.Credit);
        Assert.DoesNotContain(Fixture.Warnings, line => line.Contains(typeof(Hidden).ToString()));
        Assert.Equal(1, applied.Value);
    }

    [Fact]
    public async Task An_aggregate_of_undeclared_events_uses_Create_and_keeps_its_own_version()
    {
        await AppendAsync(new SlateBegun(100), new SlateWiped(30));

        Assert.Equal(new Slate { Credit = 70, Version = 0 }, (await LoadAsync<Slate>()).State);
        Assert.Equal(70, (await Cluster.Streams.Of<Slate>(Topic).LoadAsync("k")).State!.Credit);
        Assert.Throws<InvalidOperationException>(() => Cluster.Streams.Of<Slate>());
    }

    [Fact]
    public async Task Streams_that_begin_with_one_shared_record_keep_their_own_IDs()
    {
        var store = Cluster.Streams.Of<Blank>();
        var first = await store.UpdateAsync(Key, _ => [new TabOpened(1)]);
        await store.UpdateAsync($"{Key}-2", _ => [new TabOpened(1)]);

        Assert.Equal(Key, first.State!.Id);
        Assert.Equal("", Blank.Empty.Id);
    }

    [Aggregate(Ignores = [typeof(Drank)])]
    private sealed record Blank(string Id)
    {
        public static Blank Empty { get; } = new("");

        public static Blank Create(TabOpened opened) => Empty;
    }

    private sealed record TabOpened(int Credit) : ITabEvent;

    private sealed record Drank(int Price) : ITabEvent;

    private sealed record SlateBegun(int Credit);

    private sealed record SlateWiped(int Price);

    private sealed record Tab(Guid Id, int Credit, int Version)
    {
        public static Tab Create(TabOpened opened) => new(default, opened.Credit, 0);

        public Tab Apply(Drank drank) => this with { Credit = Credit - drank.Price };
    }

    private abstract class TabBase
    {
        public string Id { get; private set; } = "";

        public long Version { get; private set; }

        public int Credit { get; protected set; }

        public void Apply(Drank drank)
        {
            AppliedEvents.Count();
            Credit -= drank.Price;
        }
    }

    private sealed class Constructed : TabBase
    {
        public Constructed(TabOpened opened) => Credit = opened.Credit;
    }

    [Aggregate(SnapshotEvery = 5)]
    private sealed class Hidden : TabBase
    {
        private Hidden()
        {
        }

        public void Apply(TabOpened opened) => Credit = opened.Credit;
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed record Slate
    {
        public int Credit { get; init; }

        public int Version { get; init; }

        public static Slate Create(SlateBegun begun) => new() { Credit = begun.Credit };

        public Slate Apply(SlateWiped wiped) => this with { Credit = Credit - wiped.Price };
    }
}
