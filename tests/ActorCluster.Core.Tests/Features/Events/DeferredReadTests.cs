using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.Storage;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class DeferredReadTests
{
    private static readonly Dictionary<string, Query> Queries = new()
    {
        ["topic"] = new EventsQuery("t", Offset.First, 100, int.MaxValue),
        ["stream"] = new StreamQuery("t", "a", 100, int.MaxValue),
        ["streams"] = new StreamsQuery("t", ["a", "b"], 100, int.MaxValue),
        ["time"] = new OffsetQuery("t", new(StartKind.Time, 1)),
        ["fetch"] = new FetchQuery([new("t", 0, 0, int.MaxValue), new("missing", 0, 0, 1)], int.MaxValue),
        ["search"] = new OffsetSearch("t", 0, 1),
        ["duties"] = new TopicDutiesQuery(),
        ["activity"] = new SpaceActivityQuery(),
        ["backup"] = new StateCopy(),
    };

    private readonly EventBus _bus = new();
    private readonly MemoryEventFile _file = new();

    public DeferredReadTests()
    {
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        _bus.Do(new ConfigureTopic("aging", new() { MaxAgeMs = 5000 }));
        Publish("t", "a", "b", "a");
        Publish("aging", "a");
    }

    public static TheoryData<string> Names => [.. Queries.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_query_reads_files_only_after_it_has_left_the_applying_thread(string name)
    {
        File();
        var deferred = Assert.IsType<DeferredResult>(Begin(Queries[name]));
        Assert.Equal(0, _file.Reads);

        Assert.NotNull(deferred.Run().Result);
        Assert.NotEqual(0, _file.Reads);
    }

    [Theory]
    [InlineData("topic")]
    [InlineData("stream")]
    [InlineData("fetch")]
    [InlineData("duties")]
    public void Recent_events_are_read_at_once(string name) => Assert.IsNotType<DeferredResult>(Begin(Queries[name]));

    [Fact]
    public void Events_after_the_filed_ones_are_read_at_once()
    {
        File();
        Publish("t", "a");

        Assert.Single(Assert.IsType<EventsResult>(Begin(new EventsQuery("t", new(4), 10, int.MaxValue))).Events);
        Assert.Single(Assert.IsType<StreamPage>(Begin(new StreamQuery("t", "a", 10, int.MaxValue) { FromOffset = 4 })).Events);
        Assert.Single(Assert.IsType<Found<FetchedPartition[]>>(Begin(new FetchQuery([new("t", 0, 3, 1)], 1))).Value[0].Events);
    }

    [Fact]
    public void A_deferred_read_sees_the_state_at_its_beginning()
    {
        File();
        Publish("t", "a");
        var (before, stream, fetch) = (Begin(Queries["topic"]), Begin(Queries["stream"]), Begin(Queries["fetch"]));
        _bus.Do(new EraseStream("t", "a"));
        var afterErasure = Begin(Queries["topic"]);
        Publish("t", "c");
        _bus.Do(new DeleteTopic("t"));

        Assert.Equal(["a", "b", "a", "a"], Run<EventsResult>(before).Events.Select(each => each.Key));
        Assert.Equal([1L, 3, 4], Run<StreamPage>(stream).Events.Select(each => each.Event.Offset.Value));
        Assert.Equal(4, Run<Found<FetchedPartition[]>>(fetch).Value[0].Events.Count(each => !each.IsErased));
        Assert.Equal(["", "b", "", ""], Run<EventsResult>(afterErasure).Events.Select(each => each.Key));
    }

    [Fact]
    public void The_time_of_the_oldest_event_is_read_once()
    {
        File();
        Assert.Equal([("aging", 6000)], Run<TopicDuties>(Begin(Queries["duties"])).Maintenance);
        Assert.Equal([("aging", 6000)], Assert.IsType<TopicDuties>(Begin(Queries["duties"])).Maintenance);
    }

    [Fact]
    public void A_waiting_member_does_not_peek_into_a_file()
    {
        _bus.Receive("m");
        Publish("t", "c");
        File();

        Assert.Equal(0, Assert.IsType<ReceiveDue>(Begin(new ReceiveDueQuery("t", "g", "m"))).AtUnixMs);
        Assert.Equal(0, _file.Reads);
    }

    [Fact]
    public void A_query_that_forgets_to_defer_fails_even_if_the_events_are_cached()
    {
        File();
        _bus.Read("t");

        Assert.Throws<InvalidOperationException>(() => Begin(new ForgetfulQuery()));
        Assert.Equal("1 2 3", _bus.Receive("m"));
    }

    private static T Run<T>(QueryResult? deferred) => Assert.IsType<T>(Assert.IsType<DeferredResult>(deferred).Run().Result);

    private QueryResult? Begin(Query query) => _bus.State.BeginQuery(query, long.MaxValue).Result;

    /// <summary>The events are too large to be copied into the index of keys.</summary>
    private void Publish(string topic, params string[] keys) =>
        _bus.Do(new Publish(topic, [.. keys.Select(key => EventBus.EventOf(key, size: 2000))]));

    private void File()
    {
        var archive = _bus.State.EventArchive;
        archive.Moved(archive.Plan(atLeastBytes: 1).ToDictionary(chunk => chunk, _file.Append));
    }

    private sealed record ForgetfulQuery : RuleQuery
    {
        public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
            (new Found<Event>(context.Topic("t").Log[1]), null);
    }
}
