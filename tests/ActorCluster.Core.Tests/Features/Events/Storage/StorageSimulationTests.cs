using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.Kafka;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>
/// Two members apply one log. The first decodes every event and keeps all in memory. The second keeps batches whole, moves chunks to files
/// while entries arrive, and restarts. No result may differ, and compaction may lose no last value.
/// </summary>
public sealed class StorageSimulationTests
{
    private readonly EventBus _plain = new();
    private readonly EventBus _filing = new();
    private readonly Dictionary<(int Partition, string Key), (long Offset, Event Event)> _lastValues = [];
    private readonly List<(long Now, Operation Operation)> _sinceSnapshot = [];
    private (StateCursor Cursor, IReadOnlyList<EventChunk> Chunks)? _snapshot;

    public static TheoryData<int> Seeds => [.. Tier.Seeds(0, Tier.Pick(6, 120))];

    private int Partitions => _plain.Topic.Partitions ?? 1;

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_result_depends_on_how_a_member_stores_its_events(int seed)
    {
        var random = new Random(seed);
        var batches = new SampleBatches(random, keys: random.Next(5, 200));
        var policy = (CleanupPolicy)(1 + (seed % 3));
        Apply(new AgreeOnFormat(LogFormat.SafeDeployments));
        Apply(new ShapeTopic("t", IsNew: true, 1 + (seed % 2 * 2), MaxAgeMs: 3000, PartitionBytes: random.Next(5000, 150_000))
        {
            Cleanup = new(policy, CleanupPolicy.Both, null, MaxLagMs: 300, TombstoneMs: 900),
        });
        Apply(new ConfigureGroup("t", "g", new()));
        for (var step = 0; step < 120; step++)
        {
            _filing.Now = _plain.Now += random.Next(100);
            Step(random, batches, policy);
            Assert.Equal(Summary(_plain), Summary(_filing));
            if (step % 10 == 9)
            {
                Compare(random, keepsLastValues: policy == CleanupPolicy.Compact);
            }
        }

        for (var round = 0; round < 2 && policy == CleanupPolicy.Compact; round++)
        {
            _filing.Now = _plain.Now += 1000;
            Apply(new MaintainTopic("t"));
        }

        var values = _lastValues.Values.Count(each => !Compactor.IsTombstone(each.Event));
        Assert.True(policy != CleanupPolicy.Compact || _filing.Topic.Events == values, $"{_filing.Topic.Events} events, {values} values");
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_result_depends_on_it_while_options_change_and_deliveries_fail(int seed)
    {
        var random = new Random(seed);
        var batches = new SampleBatches(random, keys: random.Next(2, 30));
        Apply(new AgreeOnFormat(LogFormat.SafeDeployments));
        Apply(new ShapeTopic("t", IsNew: true, 1 + (seed % 2)));
        Apply(new ConfigureGroup("t", "g", new() { MaxAttempts = 2, BackoffMs = 200, RedeliverAfterMs = 1000, BlockKey = seed % 3 == 0 }));
        for (var step = 0; step < 100; step++)
        {
            _filing.Now = _plain.Now += random.Next(150);
            Disturb(random);
            Step(random, batches, CleanupPolicy.Both);
            Assert.Equal(Summary(_plain), Summary(_filing));
            if (step % 20 == 19)
            {
                Compare(random, keepsLastValues: false);
            }
        }
    }

    private static object Summary(EventBus bus) =>
        (bus.Topic.FirstOffset, bus.Topic.Events, bus.Topic.Bytes, bus.Group.Position, bus.Group.Missed,
            bus.State.EventArchive.RetainedBytes);

    private static List<(long Offset, Event Event)> FetchAll(EventBus bus, int partition, long from, int maxBytes)
    {
        List<(long, Event)> records = [];
        var bounds = bus.Fetch(partition, -1);
        for (from = Math.Max(from, bounds.Start); from < bounds.Next;)
        {
            var read = bus.Fetch(partition, from, maxBytes);
            Assert.True(read.End > from);
            records.AddRange(read.Runs.SelectMany(run => run.Records));
            from = read.End;
        }

        return records;
    }

    private void Step(Random random, SampleBatches batches, CleanupPolicy policy)
    {
        var count = random.Next(1, random.Next(2) == 0 ? 4 : 150);
        var partition = random.Next(Partitions);
        var ends = Enumerable.Range(0, Partitions).Select(each => _plain.Fetch(each, -1).Next).ToList();
        switch (random.Next(20))
        {
            case < 4:
                var publish = batches.Publish(count);
                Apply(publish, PublishCoding.Decode(PublishCoding.Encode(publish)));
                break;
            case < 9:
                var records = batches.Records(count);
                var decoded = new ProducedBatch("t", partition, new(-1, -1, -1), KafkaRecords.Decode(records, count, 1000));
                var scanned = decoded with { Events = KafkaRecords.Read(records, count, 1000) };
                Apply(new ProduceBatches([decoded]), new ProduceBatches([scanned]));
                break;
            case < 13:
                Apply(new MaintainTopic("t"));
                break;
            case < 15:
                var received = (Received)Apply(new ReceiveEvents("t", "g", "m", count));
                Assert.DoesNotContain(received.Events, each => each.Event.IsErased);
                Apply(new SettleEvents("t", "g", "m", received.Generation, Settlement.Acknowledge, []) { UpTo = long.MaxValue });
                Assert.True(policy != CleanupPolicy.Compact || _plain.Group.Missed == 0);
                break;
            case 15:
                Apply(random.Next(4) == 0
                    ? new ShapeTopic("t", IsNew: false, Partitions + 1)
                    : new DeleteRecords("t", partition, random.NextInt64(ends[partition] + 1)));
                break;
            default:
                ContinueSnapshot(random);
                break;
        }

        foreach (var (index, end) in ends.Index())
        {
            FetchAll(_plain, index, end, int.MaxValue).ForEach(record => _lastValues[(index, record.Event.Key)] = record);
        }
    }

    private void Disturb(Random random)
    {
        switch (random.Next(16))
        {
            case 0:
                Apply(new ConfigureTopic("t", new()
                {
                    Compact = random.Next(4) > 0,
                    MaxBytes = random.Next(2) * random.Next(1 << random.Next(7, 18)),
                    RemoveConsumed = random.Next(4) == 0,
                    MaxCompactionLagMs = 50,
                    TombstoneRetentionMs = 50,
                }));
                break;
            case 1:
                Apply(new ShapeTopic("t", IsNew: false, null, MaxAgeMs: random.Next(500, 9000), PartitionBytes: random.Next(100, 50_000))
                {
                    Cleanup = new((CleanupPolicy)random.Next(1, 4), CleanupPolicy.Both, null, MaxLagMs: 100, TombstoneMs: 100),
                });
                break;
            case < 5:
                var received = (Received)Apply(new ReceiveEvents("t", "g", "m", 20));
                Apply(new MaintainTopic("t"));
                Apply(new SettleEvents("t", "g", "m", received.Generation, (Settlement)random.Next(5), []) { UpTo = long.MaxValue });
                break;
        }
    }

    private OperationResult Apply(Operation decoded, Operation? scanned = null)
    {
        _sinceSnapshot.Add((_filing.Now, scanned ?? decoded));
        var expected = _plain.Do(decoded);
        var result = _filing.Do(scanned ?? decoded);
        Assert.Equal((expected as Published)?.Offsets, (result as Published)?.Offsets);
        Assert.Equal(Delivered(expected), Delivered(result));
        return result;

        static IEnumerable<string>? Delivered(OperationResult of) =>
            (of as Received)?.Events.Select(each => SampleBatches.TextOf(each.Event));
    }

    private void ContinueSnapshot(Random random)
    {
        var archive = _filing.State.EventArchive;
        if (_snapshot is not var (cursor, chunks))
        {
            archive.Files.Where(_ => random.Next(3) == 0).ToList().ForEach(archive.Usage.Retire);
            var planned = archive.Plan(atLeastBytes: random.Next(2) * 200_000);
            _snapshot = (_filing.State.BeginSnapshotBeside(archive.Files), planned);
            _sinceSnapshot.Clear();
            return;
        }

        _snapshot = null;
        var places = chunks.ToDictionary(chunk => chunk, new MemoryEventFile().Append);
        archive.Moved(places);
        switch (random.Next(5))
        {
            case < 2:
                _filing.Reload(cursor, cursor.Events!.Moved(places, archive.Files));
                foreach (var (now, operation) in _sinceSnapshot)
                {
                    _filing.Now = now;
                    _filing.Do(operation);
                }

                break;
            case 2:
                _filing.Reload();
                break;
        }

        cursor.Dispose();
    }

    private void Compare(Random random, bool keepsLastValues)
    {
        var events = _filing.Read("t");
        Assert.Equal(_plain.Read("t").Select(SampleBatches.TextOf), events.Select(SampleBatches.TextOf));
        Assert.Equal(new(_filing.Topic.Events, _filing.Topic.Bytes), EventTally.Of(events.Where(each => !each.IsGap)));
        var since = new OffsetQuery("t", new(StartKind.Time, random.NextInt64(_plain.Now)));
        Assert.Equal(_plain.Ask<OffsetResult>(since), _filing.Ask<OffsetResult>(since));
        for (var partition = 0; partition < Partitions; partition++)
        {
            var records = FetchAll(_filing, partition, 0, random.Next(100_000)).ConvertAll(TextOf);
            Assert.Equal(FetchAll(_plain, partition, 0, int.MaxValue).Select(TextOf), records);
            var needed = _lastValues.Where(each => keepsLastValues && each.Key.Partition == partition).Select(each => each.Value);
            Assert.Empty(needed.Where(each => !Compactor.IsTombstone(each.Event)).Select(TextOf).Except(records));
        }

        static string TextOf((long Offset, Event Event) each) => $"{each.Offset} {SampleBatches.TextOf(each.Event with { AtUnixMs = 0 })}";
    }
}
