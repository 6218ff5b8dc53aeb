using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Storage;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class StreamPageTests
{
    private static readonly StreamQuery Whole = new("t", "k", 1000, int.MaxValue);

    private readonly EventBus _bus = new();

    public StreamPageTests() => _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));

    /// <summary>Each event has 100 bytes with its key.</summary>
    [Theory]
    [InlineData(1, 1, 2)]
    [InlineData(199, 1, 2)]
    [InlineData(200, 2, 3)]
    [InlineData(300, 3, null)]
    public void A_page_has_the_events_that_fit_its_size_and_at_least_one(int maxBytes, int count, int? next)
    {
        Append(3, size: 99);

        var page = _bus.Ask<StreamPage>(Whole with { MaxBytes = maxBytes });

        Assert.Equal((count, next), (page.Events.Count, page.NextVersion));
    }

    [Fact]
    public void The_first_pages_of_several_streams_are_read_forwards()
    {
        _bus.Publish("a", "b", "a", "b", "a");

        var pages = _bus.Ask<FirstPages>(new StreamsQuery("t", ["a", "b"], 2, 1000)).Pages;

        Assert.Equal([1L, 3, 2, 4], pages.SelectMany(page => page.Events).Select(each => each.Event.Offset.Value));
        Assert.Equal([3, null], pages.Select(page => page.NextVersion));
    }

    [Fact]
    public void A_page_begins_after_the_event_that_the_reader_knows()
    {
        _bus.Publish("other", "k", "k", "k", "other");

        var page = _bus.Ask<StreamPage>(Whole with { Known = new(Version: 2, Offset: 3) });

        Assert.True(page is { Version: 3, KnownVersion: 2, Events: [{ Version: 3 }] });
        Assert.Equal((1, 5), (page.FirstOffset, page.LastOffset));
    }

    [Fact]
    public void A_reader_that_knows_an_event_of_a_deleted_topic_gets_the_whole_new_stream()
    {
        _bus.Publish("k");
        _bus.Do(new DeleteTopic("t"));
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        _bus.Publish("k", "k");

        var page = _bus.Ask<StreamPage>(Whole with { Known = new(Version: 1, Offset: 1) });

        Assert.True(page is { Version: 2, KnownVersion: null, Events: [{ Version: 1 }, { Version: 2 }] });
        Assert.Equal((2, 3), (page.FirstOffset, page.LastOffset));
    }

    /// <summary>The reader knows version 10 of 50.</summary>
    [Theory]
    [InlineData(5, false)]
    [InlineData(42, false)]
    [InlineData(43, true)]
    public void A_snapshot_replaces_the_known_event_only_if_it_saves_more_than_32_events(long snapshotVersion, bool isUsed)
    {
        Append(50);
        _bus.Do(new SaveStreamSnapshot("t", "k", snapshotVersion, new("state", snapshotVersion, "v1", "7"u8.ToArray())));

        var page = _bus.Ask<StreamPage>(Whole with { Known = new(Version: 10, Offset: 10), Snapshot = ("state", "v1") });

        Assert.Equal(isUsed ? snapshotVersion : null, page.Snapshot?.Version);
        Assert.Equal(isUsed ? null : 10, page.KnownVersion);
        Assert.Equal(isUsed ? snapshotVersion + 1 : 11, page.Events[0].Version);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(32, false)]
    [InlineData(33, true)]
    public void The_applying_thread_reads_at_most_32_recent_events(int count, bool isDeferred)
    {
        Append(50);

        var result = _bus.State.BeginQuery(Whole with { FromVersion = 51 - count }, long.MaxValue).Result;

        Assert.Equal(isDeferred, result is DeferredResult);
        Assert.Equal(count, Assert.IsType<StreamPage>(DeferredResult.Resolve((result, null)).Result).Events.Count);
    }

    [Fact]
    public void A_single_event_in_a_file_is_read_off_the_applying_thread_and_does_not_queue_behind_scans()
    {
        Append(1, size: 2000);
        MoveToFile();

        var deferred = Assert.IsType<DeferredResult>(_bus.State.BeginQuery(Whole, long.MaxValue).Result);

        Assert.True(deferred.IsBrief);
        Assert.Single(Assert.IsType<StreamPage>(deferred.Run().Result).Events);
    }

    /// <summary>The key counts one byte.</summary>
    [Theory]
    [InlineData(1023, false)]
    [InlineData(1024, true)]
    public void An_event_of_up_to_1_KiB_is_read_without_its_file(int size, bool readsFile)
    {
        Append(1, size);
        var file = MoveToFile();

        var read = Assert.Single(_bus.Ask<StreamPage>(Whole).Events);

        Assert.Equal(size, read.Event.Data.Length);
        Assert.Equal(readsFile, file.Reads > 0);
    }

    private void Append(int count, int size = 1) =>
        _bus.Do(new Publish("t", [.. Enumerable.Repeat(EventBus.EventOf("k", size: size), count)]));

    private MemoryEventFile MoveToFile()
    {
        var (archive, file) = (_bus.State.EventArchive, new MemoryEventFile());
        archive.Moved(archive.Plan(atLeastBytes: 1).ToDictionary(chunk => chunk, file.Append));
        return file;
    }
}
