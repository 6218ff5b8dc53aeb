using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Chunks;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>A batch that a scan accepts is decoded much later, when it is too late to refuse it.</summary>
public sealed class BatchScanTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_mutated_batch_is_refused_or_decodes_to_what_the_scan_has_measured(bool isKafka)
    {
        var random = new Random(1);
        var batches = new SampleBatches(random, keys: 9);
        var accepted = 0;
        for (var round = 0; round < 3000; round++)
        {
            var bytes = isKafka ? batches.Records(3) : PublishCoding.Encode(batches.Publish(3)).ToArray();
            bytes[random.Next(Math.Min(bytes.Length, 150))] ^= (byte)(1 << random.Next(8));
            RawBatch? batch = null;
            var failure = Record.Exception(
                () => batch = isKafka ? KafkaRecords.Scan(bytes, 3, 0) : PublishScan.Of(bytes, isExtended: true));
            Assert.True(failure is null or FormatException, $"{failure}");
            if (batch is not null)
            {
                Assert.Equal(new(batch.Count, batch.Bytes), EventTally.Of(batch.Select(each => each.StoredAt(0, 0, null))));
                Assert.Null(EventRules.Check(new Publish("t", [.. batch])));
                accepted++;
            }
        }

        Assert.InRange(accepted, 500, 2900);
    }

    [Fact]
    public void Applying_a_large_publish_allocates_nothing_for_each_event()
    {
        const int Count = 10_000;
        var bus = new EventBus();
        var block = PublishCoding.Encode(new("t", [.. Enumerable.Range(0, Count).Select(i => EventBus.EventOf($"{i}", size: 20))]));
        bus.Do(PublishCoding.Decode(block));

        var before = GC.GetAllocatedBytesForCurrentThread();
        bus.Do(PublishCoding.Decode(block));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 * Count);
        Assert.Equal(2 * Count, bus.Read("t").Count);
    }
}
