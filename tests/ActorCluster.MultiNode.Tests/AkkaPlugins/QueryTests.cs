using Akka;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

/// <summary>With pages of two, so that every query crosses their borders.</summary>
public sealed class QueryTests(PluginNode node) : IClassFixture<PluginNode>, IDisposable
{
    private readonly App _app = node.NewApp("akka.persistence.query.journal.actorcluster.max-buffer-size = 2");

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task Current_queries_keep_to_their_bounds_and_pass_deleted_events()
    {
        var queries = _app.Queries;
        Assert.Equal("", await ShowAsync(queries.CurrentAllEvents()));
        await _app.StoreAsync("a", 1, Red("1"), "2", Red("3"));
        await _app.StoreAsync("b", 1, Red("4"), Red("5"), "6");
        Assert.Equal("1345", await ShowAsync(queries.CurrentEventsByTag("red", Offset.NoOffset())));
        var second = (await _app.AllAsync(queries.CurrentEventsByTag("red")))[1];
        Assert.True(second is { PersistenceId: "a", SequenceNr: 3, Timestamp: > 0, Tags: ["red"] });
        Assert.Equal("45", await ShowAsync(queries.CurrentEventsByTag("red", second.Offset)));
        Assert.Equal("456", await ShowAsync(queries.CurrentAllEvents(second.Offset)));
        Assert.Equal("", await ShowAsync(queries.CurrentEventsByTag("re")));
        Assert.Equal("", await ShowAsync(queries.CurrentEventsByTag("")));
        Assert.Equal("2", await ShowAsync(queries.CurrentEventsByPersistenceId("a", 2, 2)));
        Assert.Equal("", await ShowAsync(queries.CurrentEventsByPersistenceId("a", 0, 0)));
        Assert.Equal("", await ShowAsync(queries.CurrentEventsByPersistenceId("a", 5, 9)));
        await _app.DeleteAsync("b", 1);
        Assert.Equal("56", await ShowAsync(queries.CurrentEventsByPersistenceId("b", 0, long.MaxValue)));
        Assert.Equal("35", await ShowAsync(queries.CurrentEventsByTag("red", Offset.FromEnd(2))));
        Assert.Equal("12356", await ShowAsync(queries.CurrentAllEvents(Offset.FromEnd(99))));
    }

    [Fact]
    public async Task Current_queries_see_nothing_later_and_complete_without_more_demand()
    {
        await _app.StoreAsync("a", 1, [.. Enumerable.Repeat(Red("x"), 9)]);
        var read = _app.Queries;
        var queries = new[] { read.CurrentAllEvents(), read.CurrentEventsByTag("red"), read.CurrentEventsByPersistenceId("a", 0, 99) };
        var probes = queries.Select(_app.Follow).ToList();
        probes.ForEach(probe => probe.RequestNext());
        await _app.StoreAsync("a", 10, Red("late"));
        foreach (var probe in probes)
        {
            Assert.Equal(9, probe.Request(8).ExpectNextN(8).Last().SequenceNr);
            probe.ExpectComplete();
        }
    }

    [Fact]
    public async Task Live_queries_go_on_with_new_events_through_the_adapters()
    {
        await _app.StoreAsync("a", 1, Red("1"), Red("2"));
        var ofId = ShowAsync(_app.Queries.EventsByPersistenceId("a", 2, 4));
        var all = ShowAsync(_app.Queries.AllEvents(Offset.Sequence(3)).Take(2));
        var red = _app.Follow(_app.Queries.EventsByTag("red", Offset.FromEnd(1)).Select(each => each.Event));
        Assert.Equal("2", red.RequestNext());
        await _app.StoreAsync("a", 3, "3", new Words("red car"), "5");
        Assert.Equal(["red.v1", "car.v1"], red.Request(2).ExpectNextN(2));
        Assert.Equal(("23red.v1car.v1", "red.v1car.v1"), (await ofId, await all));
    }

    [Fact]
    public async Task Each_persistence_id_is_listed_once_also_without_events()
    {
        var live = _app.AllAsync(_app.Queries.PersistenceIds().Take(4));
        await _app.StoreAsync("z", 1, "1", "2");
        await _app.SaveAsync("y", 0, "state");
        await _app.StoreAsync("x", 1, "1");
        await _app.DeleteAsync("x", 1);
        var current = _app.Queries.CurrentPersistenceIds();
        Assert.Equal(["z", "y", "x"], await _app.AllAsync(current));
        await _app.StoreAsync("w", 1, "1");
        Assert.Equal(["z", "y", "x", "w"], await live);
        Assert.Equal(await live, await _app.AllAsync(current));
    }

    [Fact]
    public async Task A_write_wakes_the_queries_of_its_id_tag_and_store()
    {
        var signals = new[] { "a", "red", null }.Select(name => node.Served.Node.Replica.View.QuerySignals.Next(_app.Store, name));
        var woken = Task.WhenAll(signals.Select(signal => signal.WaitAsync(Timeout.InfiniteTimeSpan, TimeProvider.System, default)));
        Assert.False(woken.IsCompleted);
        await _app.StoreAsync("a", 1, Red("1"));
        await woken.WaitAsync(App.Patience);
    }

    private static Tagged Red(string text) => new(text, ["red"]);

    private async Task<string> ShowAsync(Source<EventEnvelope, NotUsed> query) =>
        string.Concat(await _app.AllAsync(query.Select(each => each.Event)));
}
