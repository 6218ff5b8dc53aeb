using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Tests.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Kafka;

public sealed class PartitionTests
{
    private readonly EventBus _bus = new();

    [Fact]
    public void Offsets_and_timestamps_follow_a_model_through_growth_retention_and_restarts_under_seeds()
    {
        foreach (var seed in Tier.Seeds(0, 12))
        {
            var (random, bus) = (new Random(seed), new EventBus());
            List<List<(long LogOffset, long UnixMs)>> model = [[]];
            var deleted = new long[10];
            bus.Do(new ConfigureTopic("t", new() { MaxEvents = seed % 2 * 1500 }));
            for (var step = 0; step < 80; step++, bus.Now += 20)
            {
                var (partition, last) = (random.Next(model.Count), bus.Topic.LastOffset);
                switch (random.Next(10))
                {
                    case < 4:
                        long[] times = [.. Enumerable.Range(0, random.Next(1, 300)).Select(_ => random.NextInt64(bus.Now))];
                        Assert.Equal(model[partition].Count, bus.Produce(partition, times).Number);
                        model[partition].AddRange(times.Select((time, i) => (last + 1 + i, time)));
                        break;
                    case < 7:
                        bus.Publish($"{step}");
                        model[Murmur2.Of(System.Text.Encoding.UTF8.GetBytes($"{step}")) % model.Count].Add((last + 1, bus.Now));
                        break;
                    case 7 when model.Count < deleted.Length:
                        model.Add([]);
                        Assert.Equal(new(), bus.Run<Outcome>(new ShapeTopic("t", IsNew: false, model.Count)));
                        break;
                    case 8:
                        var before = random.Next(model[partition].Count / 2);
                        bus.Run<Outcome>(new DeleteRecords("t", partition, before));
                        deleted[partition] = Math.Max(deleted[partition], before);
                        break;
                    default:
                        bus.Reload();
                        break;
                }

                var removed = seed % 2 == 0 ? 0 : bus.Topic.LastOffset - 1500;
                var start = (int)Math.Max(deleted[partition], model[partition].Count(each => each.LogOffset <= removed));
                Check(bus, partition, model[partition], start, random);
            }
        }
    }

    [Fact]
    public void Only_the_first_record_of_a_fetch_may_exceed_its_limit()
    {
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, 3));
        _bus.Produce(1, [1, 2]);
        _bus.Produce(2, [3]);
        var found = _bus.Find(new FetchQuery([new("t", 0, 0, 1), new("t", 1, 0, 1), new("t", 2, 0, 1)], 1));
        Assert.Equal([0, 1, 0], found.Select(each => each.Events.Count));
    }

    [Fact]
    public void A_recreated_topic_begins_at_0_with_one_partition_and_no_commits()
    {
        _bus.Agree();
        foreach (var partitions in new[] { 1, 3, 1 })
        {
            _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, partitions));
            Assert.Equal(KafkaError.UnknownTopicOrPartition, _bus.Produce(partitions, [1]).Error);
            _bus.Publish("");
            _bus.Reload();
            Assert.Equal(1, Enumerable.Range(0, partitions).Sum(partition => _bus.Fetch(partition, 0).Next));
            Assert.Empty(_bus.Find(new CommitsQuery("g")).Commits);
            _bus.Commit(0, 1);
            _bus.Do(new DeleteTopic("t"));
        }
    }

    [Fact]
    public void Committed_offsets_give_the_lag_and_hold_consumed_events_back()
    {
        _bus.Do(new ConfigureTopic("t", new() { RemoveConsumed = true }));
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: false, 2));
        Array.ForEach([0, 1, 0], partition => _bus.Produce(partition, [1, 2]));
        _bus.Commit(0, 3);
        _bus.Reload();
        Assert.Equal((2, 3, 3), (_bus.Group.Position, _bus.Group.Lag, _bus.Topic.FirstOffset));
        _bus.Commit(1, 2);
        Assert.Equal((5, 1, 6), (_bus.Group.Position, _bus.Group.Lag, _bus.Topic.FirstOffset));

        _bus.Configure(new());
        Assert.Equal(["g", "kafka:g"], _bus.Topic.Groups);
    }

    private static void Check(EventBus bus, int partition, List<(long LogOffset, long UnixMs)> model, int start, Random random)
    {
        var from = random.Next(start, model.Count + 1);
        var read = bus.Fetch(partition, from);
        Assert.Equal((start, model.Count), (read.Start, read.Next));
        Assert.Equal(model[from..], read.Events.Select(each => (each.Offset.Value, TimeMarks.TimestampOf(each))));
        Assert.All([start - 1, model.Count + 1], offset => Assert.Equal(KafkaError.OffsetOutOfRange, bus.Fetch(partition, offset).Error));

        var unixMs = bus.Now - random.Next(200);
        Assert.Equal(model.FindIndex(start, each => each.UnixMs >= unixMs), Search(bus, partition, unixMs));
        var highest = model[start..].Max(each => (long?)each.UnixMs);
        Assert.Equal(model.FindIndex(start, each => each.UnixMs == highest), Search(bus, partition, OffsetSearch.Highest));
    }

    private static long Search(EventBus bus, int partition, long unixMs)
    {
        var offset = -1L;
        for (var search = new OffsetSearch("t", partition, unixMs); search is not null;)
        {
            var step = bus.Find(search);
            offset = Math.Max(offset, step.Offset);
            search = step.Rest;
        }

        return offset;
    }
}
