using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Imports;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Storage;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class ImportTests
{
    private readonly EventBus _bus = new();
    private long _imports;

    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_group_gets_exactly_the_new_and_the_pending_events_whenever_it_is_created(int seed)
    {
        var random = new Random(seed);
        var isExclusive = seed % 2 == 0;
        var createdAt = random.Next(60);
        List<long> expected = [], handled = [];
        long last = 0;
        for (var step = 0; step < 120; step++)
        {
            switch (random.Next(10))
            {
                case < 3:
                    _bus.Publish($"k{random.Next(3)}");
                    expected.Add(++last);
                    break;
                case < 6:
                    string[][] choices = [[], [], ["other"], ["g"], ["g", "other"]];
                    var events = Enumerable.Range(0, random.Next(1, 5))
                        .Select(_ => Line($"k{random.Next(3)}") with { PendingFor = choices[random.Next(choices.Length)] }).ToArray();
                    Import(events);
                    expected.AddRange(Enumerable.Range(0, events.Length).Where(i => events[i].PendingFor.Contains("g"))
                        .Select(i => last + 1 + i));
                    last += events.Length;
                    break;
                case < 9 when step >= createdAt && last > 0:
                    handled.AddRange(Handle(isExclusive, random.Next(1, 4)));
                    Assert.Equal(expected.Except(handled), Pending());
                    break;
                case 9:
                    _bus.Reload();
                    break;
            }
        }

        handled.AddRange(Handle(isExclusive, max: 1000));
        Assert.Equal(expected, handled.Order());
        Assert.Equal((last, 0), (_bus.Group.Position, _bus.Group.Lag));
    }

    [Fact]
    public void Only_a_seek_back_delivers_history_and_only_that_which_the_topic_has_then()
    {
        _bus.Publish("a", "b");
        Import(Line("c"), Line("d"));
        _bus.Publish("e");
        Assert.Equal("1 2 5", _bus.Receive("m"));

        _bus.Do(new SeekGroup("t", "g", StartAt.Offset(2)));
        Assert.Equal([2, 5], Handle(isExclusive: false, max: 10));

        _bus.Do(new SeekGroup("t", "g", StartAt.First));
        Import(Line("f"));
        _bus.Reload();
        Assert.Equal([1, 2, 3, 4, 5], Handle(isExclusive: false, max: 10));

        _bus.Do(new DeleteGroup("t", "g"));
        Assert.Equal([1, 2, 5], Handle(isExclusive: false, max: 10));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_seek_to_the_first_event_gives_a_lagging_group_the_history(int handled)
    {
        _bus.Publish("a", "b");
        _bus.Do(new ConfigureGroup("t", "g", GroupOptions.Default, StartAt.Offset(handled + 1)));
        Import(Line("c"), Line("d"));
        _bus.Publish("e");

        _bus.Do(new SeekGroup("t", "g", StartAt.First));
        Assert.Equal([1, 2, 3, 4, 5], Handle(isExclusive: false, max: 10));
    }

    [Fact]
    public void A_compacted_topic_takes_an_import_only_while_all_its_events_are_imported()
    {
        _bus.Publish("deleted");
        _bus.Do(new DeleteTopic("t"));
        _bus.Do(new ConfigureTopic("t", new() { Compact = true }));
        Import(Line("a"), Line("b") with { PendingFor = ["g"] });
        var first = new ImportEvents("t", Id: 0, After: 0, Digest: 1, [Line("a")]);
        _bus.Do(first);

        _bus.Publish("a");
        Assert.Contains("is compacted", _bus.Try(first with { After = 1, Digest = 2 }).Rejection?.Message);

        _bus.Do(new ConfigureTopic("t", new()));
        Import(Line("c"));
        _bus.Do(new ConfigureTopic("t", new() { Compact = true }));
        Assert.Contains("is compacted", _bus.Try(first with { Id = -1 }).Rejection?.Message);
    }

    [Fact]
    public void The_error_about_large_headers_names_the_header_of_the_import()
    {
        var headers = new Dictionary<string, string> { ["h"] = new string('x', EventRules.MaxHeaderBytes) };
        var large = new ImportedEvent(1, EventBus.EventOf("a") with { Headers = headers });
        Assert.Contains("that the import adds", _bus.Try(new ImportEvents("t", 1, 0, 1, [large])).Rejection?.Message);
    }

    [Fact]
    public void A_batch_is_stored_once_with_all_its_message_IDs_until_the_topic_is_deleted()
    {
        var twice = new ImportedEvent(1, EventBus.EventOf("a", id: "same"));
        var first = new ImportEvents("t", Id: -7, After: 0, Digest: -1, [twice, twice]);
        var second = first with { After = 2, Digest = -2 };
        Assert.Equal(RejectionReason.Conflict, _bus.Try(second).Rejection?.Reason);

        _bus.Do(first);
        _bus.Reload();
        _bus.Do(first);
        _bus.Do(second);
        Assert.Equal(RejectionReason.Conflict, _bus.Try(first).Rejection?.Reason);
        Assert.Equal(4, _bus.Read("t").Count);

        _bus.Do(new DeleteTopic("t"));
        _bus.Do(first);
        Assert.Equal([5, 6], _bus.Read("t").Select(each => each.Offset.Value));
    }

    [Fact]
    public void A_stream_with_another_history_is_named_and_never_continued()
    {
        Import(Line("other import", 1));
        _bus.Publish("begun", "erased");
        _bus.Do(new EraseStream("t", "erased"));
        string[] keys = ["begun", "erased", "other import", "overtaken", "whole"];

        _bus.Do(new ImportEvents("t", Id: 0, After: 0, Digest: 1, [.. keys.Select(key => Line(key, 1))]));
        _bus.Publish("overtaken");
        _bus.Reload();
        _bus.Do(new ImportEvents("t", Id: 0, After: 5, Digest: 2, [.. keys.SelectMany(key => new[] { Line(key, 2), Line(key, 3) })]));
        Import(Line("begun", 2), Line("whole", 4));

        var status = _bus.Ask<ImportStatus>(new ImportQuery("t", 0));
        Assert.Equal(new ImportProgress(Events: 15, Digest: 2, LeftOutEvents: 11, LeftOutStreams: 4), status.Progress);
        Assert.Equal([new("begun", 1), new("erased", 1), new("other import", 1), new KeyVersionCheck("overtaken", 2)], status.LeftOut);
        Assert.Equal(
            "other import 1, begun 1, overtaken 1, whole 1, overtaken 2, whole 2, whole 3, whole 4",
            string.Join(", ", Export().Select(each => $"{each.Event.Key} {each.Version}")));
    }

    [Fact]
    public void A_missing_version_is_rejected_unless_it_was_erased()
    {
        var gap = _bus.Try(new ImportEvents("t", 1, 0, 1, [Line("a", 1), Line("a", 3) with { Line = 9 }]));
        Assert.StartsWith("line 9: the event has version 3, but the next version of its key is 2", gap.Rejection?.Message);
        Assert.Empty(_bus.Read("t"));

        Import(Line("a", 4) with { IsAfterErasure = true }, Line("a", 5));
        Assert.Equal([(4, true), (5, false)], Export().Select(each => (each.Version, each.IsAfterErasure)));
    }

    [Fact]
    public void Versions_need_a_topic_that_has_or_can_get_an_index()
    {
        _bus.Publish("a");
        Assert.Contains("--index-by-key", _bus.Try(new ImportEvents("t", 1, 0, 1, [Line("b", 1)])).Rejection?.Message);
    }

    [Fact]
    public void An_import_wakes_readers_but_is_not_announced_to_sagas()
    {
        var applied = _bus.Try(new ImportEvents("t", 1, 0, 1, [Line("a")]));
        Assert.Equal(new TopicInfo("t", new(1)), Assert.Single(applied.Changes.Topics));
        Assert.Empty(_bus.State.Context.Get<EventStore>().Appended);
    }

    [Fact]
    public void An_export_begins_after_removed_events_and_fails_if_retention_overtakes_it()
    {
        _bus.Do(new ConfigureTopic("t", new() { MaxEvents = 2 }));
        _bus.Publish("a", "b", "c", "d");
        Assert.Equal(["c", "d"], Export().Select(each => each.Event.Key));
        Assert.Equal(RejectionReason.Compacted, _bus.State.Ask(new ExportQuery("t", From: 2, 10, 1000)).Rejection?.Reason);
    }

    private static ImportedEvent Line(string key, long version = 0) => new(1, EventBus.EventOf(key)) { Version = version };

    private void Import(params ImportedEvent[] events) =>
        _bus.Do(ImportEvents.Decode(new ImportEvents("t", ++_imports, After: 0, Digest: 1, events).Encode()));

    private IEnumerable<long> Pending() => Export().Where(each => each.PendingFor.Contains("g")).Select(each => each.Event.Offset.Value);

    private List<ExportedEvent> Export()
    {
        List<ExportedEvent> events = [];
        for (var page = new ExportPage([], NextOffset: 0, LastOffset: 0); page.NextOffset <= page.LastOffset;)
        {
            page = (ExportPage)DeferredResult.Resolve(_bus.State.Ask(new ExportQuery("t", page.NextOffset, MaxOffsets: 3, 1000))).Result!;
            events.AddRange(page.Events);
        }

        return events;
    }

    private long[] Handle(bool isExclusive, int max)
    {
        var events = isExclusive
            ? ((Fetched)_bus.Do(new FetchGroup("t", "g", "m", max, RedeliverAfterMs: 1000))).Events
            : _bus.Take("m", max).Select(each => each.Event);
        long[] offsets = [.. events.Select(each => each.Offset.Value)];
        if (offsets.Length > 0)
        {
            var exclusive = new AcknowledgeGroup("t", "g", "m", new(offsets[^1]));
            _bus.Do(isExclusive ? exclusive : (Operation)_bus.Settle("m", Settlement.Acknowledge, offsets));
        }

        return offsets;
    }
}
