using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Search;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Tests.Kafka;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class SearchTests
{
    private static readonly SearchQuery All = new("t", MaxEvents: 500, MaxBytes: 1 << 20);

    private readonly EventBus _bus = new();
    private readonly List<MemoryEventFile> _files = [];

    public SearchTests()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.Known));
        Archive.KeepsBatches = true;
    }

    public static TheoryData<int> Seeds => [.. Tier.Seeds(0, Tier.Pick(4, 40))];

    private EventArchive Archive => _bus.State.EventArchive;

    private IEnumerable<int> ReadFiles => Enumerable.Range(0, _files.Count).Where(index => _files[index].Reads > 0);

    [Theory]
    [InlineData("josé+1", """{"name":"JOS\u00C9\u002B1"}""", false, true)]
    [InlineData("😀 \"a/b\"", """ "\uD83D\uDE00 \"a\/b\"" """, false, true)]
    [InlineData(@"c:\new", @"C:\new\u12\", false, true)]
    [InlineData("1050", "11050", false, true)]
    [InlineData("1050", "11050 10501", true, false)]
    [InlineData("1050", "11050 A1050", true, true)]
    [InlineData("ann", @"cannot\u12\", true, false)]
    [InlineData("ann", @"to\nAnn", true, true)]
    public void A_text_is_found_in_any_case_and_behind_escapes(string text, string value, bool isWhole, bool isFound) =>
        Assert.Equal(isFound, new TextPattern(text, isWhole).IsIn([0xff, .. Encoding.UTF8.GetBytes(value)]));

    [Theory]
    [InlineData("42", 0)]
    [InlineData("42-c0ffee", 1)]
    public void Only_a_long_text_matches_a_part_of_a_message_id(string text, int hits)
    {
        _bus.Do(new Publish("t", [EventBus.EventOf("k") with { MessageId = "ab-42-c0ffee" }]));

        Assert.Equal(hits, OffsetsOf(All with { Text = new(text, false) }).Count);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_steps_of_a_search_find_what_a_filtered_read_finds(int seed)
    {
        var random = new Random(seed);
        FillAtRandom(random, seed % 4);
        var events = _bus.Read("t").Where(each => !each.IsErased).ToList();
        var found = 0;
        for (var i = 0; i < 40; i++)
        {
            var query = All with
            {
                MaxEvents = random.Next(1, 60),
                IsBackwards = random.Next(2) == 0,
                Offsets = new(random.Next(200), random.Next(200, 2000)),
                Key = random.Next(3) == 0 ? $"k{random.Next(20)}" : null,
                SinceUnixMs = 1000 * random.Next(20),
                UntilUnixMs = 1000 * random.Next(15, 45),
                UsesProducerTime = random.Next(2) == 0,
            };
            var expected =
                from each in events
                let unixMs = query.UsesProducerTime ? TimeMarks.TimestampOf(each) : each.AtUnixMs
                where unixMs >= query.SinceUnixMs && unixMs < query.UntilUnixMs && each.Key == (query.Key ?? each.Key)
                where each.Offset.Value >= query.Offsets.First && each.Offset.Value <= query.Offsets.Last
                select each.Offset.Value;
            Assert.Equal(query.IsBackwards ? expected.Reverse() : expected, OffsetsOf(query));
            found += expected.Count();
        }

        Assert.NotEqual(0, found);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_search_by_time_reads_only_the_batches_of_that_time(bool isBackwards)
    {
        for (var second = 0; second < 10; second++)
        {
            _bus.Now = 1000 * (second + 1);
            _bus.Do(PublishCoding.Decode(PublishCoding.Encode(new("t", [.. Enumerable.Repeat(EventBus.EventOf("k", size: 1000), 10)]))));
            File();
        }

        Assert.Equal(20, OffsetsOf(All with { SinceUnixMs = 4000, UntilUnixMs = 6000, IsBackwards = isBackwards }).Count);
        Assert.Equal([3, 4], ReadFiles);
        Assert.Equal(0, Archive.CacheBytes);
    }

    [Fact]
    public void A_search_by_producers_time_skips_older_batches_in_any_order()
    {
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, 1));
        foreach (var unixMs in new[] { 90_000, 10_000, 90_000, 20_000 })
        {
            Produce(partition: 0, new SampleBatches(new(1), keys: 3), count: 100, unixMs);
            File();
        }

        Assert.Equal(200, OffsetsOf(All with { SinceUnixMs = 50_000, UsesProducerTime = true }).Count);
        Assert.Equal([0, 2], ReadFiles);
    }

    [Fact]
    public void A_hit_has_the_partition_and_offset_that_Kafka_gives_it()
    {
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, 3));
        _bus.Produce(2, [7, 5]);
        _bus.Produce(0, [9]);
        _bus.Produce(2, [1]);

        var hits = _bus.Ask<SearchStep>(All with { IsBackwards = true, MaxEvents = 3 }).Hits;
        Assert.Equal([new(2, 2, 1), new(0, 0, 9), new(2, 1, 5)], hits.Select(hit => hit.Kafka));
    }

    [Fact]
    public void Even_recent_events_are_searched_off_the_applying_thread_and_in_bounded_steps()
    {
        _bus.Do(new Publish("t", [.. Enumerable.Repeat(EventBus.EventOf("k", size: 600_000), 20)]));
        var deferred = Assert.IsType<DeferredResult>(_bus.State.BeginQuery(All with { Key = "other" }, long.MaxValue).Result);
        _bus.Publish("other");

        var step = Assert.IsType<SearchStep>(deferred.Run().Result);
        Assert.Equal((0, 14, 6), (step.Hits.Count, step.Scanned, step.Rest.Length));
        Assert.Equal(2, _bus.Ask<SearchStep>(All).Hits.Count);
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, null)]
    [InlineData(false, "k")]
    [InlineData(true, "k")]
    public void A_search_reports_lost_events_and_continues_after_them(bool isBackwards, string? key)
    {
        FileStreams("k", "k", "k");
        Archive.Losses.IsOnlyCopy = true;
        _files[1].IsDamaged = true;

        var query = All with { IsBackwards = isBackwards, Key = key };
        Assert.Equal([1, 2, 5, 6], OffsetsOf(query).Order());
        Assert.Equal([new LostEvents("t", 3, 4), null], StepsOf(query).Select(step => step.Lost));
    }

    [Fact]
    public void A_search_by_key_uses_the_index()
    {
        FileStreams("a", "b", "c");

        Assert.Equal([3, 4], OffsetsOf(All with { Key = "b" }));
        Assert.Equal([1], ReadFiles);
    }

    private void FileStreams(params string[] keys)
    {
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        foreach (var key in keys)
        {
            _bus.Do(new Publish("t", [.. Enumerable.Repeat(EventBus.EventOf(key, size: 2000), 2)]));
            File();
        }
    }

    private void FillAtRandom(Random random, int shape)
    {
        TopicOptions[] shapes = [new(), new() { MaxEvents = 700 }, new() { IndexByKey = true }, new() { Compact = true }];
        var options = shapes[shape];
        var samples = new SampleBatches(random, keys: options.Compact ? 200 : 20);
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, 3));
        _bus.Do(new ConfigureTopic("t", options));
        for (var i = 0; i < 40; i++)
        {
            _bus.Now += 1000 * random.Next(3);
            if (i > 5 && !options.Compact && random.Next(2) == 0)
            {
                Produce(random.Next(3), samples, random.Next(1, 60), unixMs: 1000 * random.Next(1, 40));
            }
            else
            {
                _bus.Do(PublishCoding.Decode(PublishCoding.Encode(samples.Publish(random.Next(1, 60)))));
            }

            _bus.Do(options.IndexByKey && i % 7 == 0 ? new EraseStream("t", $"k{random.Next(20)}") : new MaintainTopic("t"));
            if (random.Next(8) == 0)
            {
                File();
            }
        }
    }

    private void Produce(int partition, SampleBatches samples, int count, long unixMs) =>
        _bus.Do(new ProduceBatches([new("t", partition, new(-1, -1, -1), KafkaRecords.Read(samples.Records(count), count, unixMs))]));

    private void File()
    {
        _files.Add(new());
        Archive.Moved(Archive.Plan(atLeastBytes: 1).ToDictionary(chunk => chunk, _files[^1].Append));
        Archive.DropCache();
    }

    private List<long> OffsetsOf(SearchQuery query) =>
        [.. StepsOf(query).SelectMany(step => step.Hits).Select(hit => hit.Event.Offset.Value)];

    private IEnumerable<SearchStep> StepsOf(SearchQuery query)
    {
        do
        {
            var step = _bus.Ask<SearchStep>(query);
            yield return step;
            query = query with { Offsets = step.Rest };
        }
        while (query.Offsets.Length > 0);
    }
}
