using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Kafka;

public sealed class ProducerTests
{
    private readonly EventBus _bus = new();
    private readonly long _id;

    public ProducerTests()
    {
        _bus.Run<Outcome>(new ShapeTopic("t", IsNew: true, 2));
        _id = _bus.Run<Outcome>(new NewProducer()).Number;
    }

    [Fact]
    public void Lost_repeated_and_reordered_batches_are_stored_once_and_in_order_under_seeds()
    {
        var random = new Random(1);
        for (var acknowledged = 0; acknowledged < 300;)
        {
            var sent = acknowledged + random.Next(5);
            var outcome = _bus.Produce(0, [2 * sent, (2 * sent) + 1], new(_id, 0, 2 * sent));
            Assert.True(outcome.Error == KafkaError.OutOfOrderSequenceNumber || outcome.Number == 2 * sent, $"{outcome}");
            acknowledged += sent == acknowledged && random.Next(2) == 0 ? 1 : 0;
            if (random.Next(200) == 0)
            {
                _bus.Reload();
            }
        }

        Assert.Equal(Enumerable.Range(0, 600), _bus.Fetch(0, 0).Events.Take(600).Select(each => (int)each.Form!.UnixMs));
    }

    [Fact]
    public void A_new_epoch_begins_at_0_and_fences_the_old_one()
    {
        Assert.Equal(KafkaError.OutOfOrderSequenceNumber, _bus.Produce(0, [1], new(_id, 0, 1)).Error);
        _bus.Produce(0, [1], new(_id, 0, 0));
        Assert.Equal(KafkaError.OutOfOrderSequenceNumber, _bus.Produce(0, [1], new(_id, 1, 1)).Error);
        Assert.Equal(1, _bus.Produce(0, [1], new(_id, 1, 0)).Number);
        Assert.Equal(KafkaError.InvalidProducerEpoch, _bus.Produce(0, [1], new(_id, 0, 1)).Error);
    }

    /// <summary>The spaces of a spread topic do not know the producer, whose ID is from the default space.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_batch_succeeds_only_after_all_earlier_ones_and_with_its_offset_under_seeds(bool isKnown)
    {
        _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));
        foreach (var seed in Tier.Seeds(0, 50))
        {
            var random = new Random(seed);
            var producer = isKnown ? _bus.Run<Outcome>(new NewProducer()).Number : seed;
            for (var stored = 0; stored < 5;)
            {
                var sent = random.Next(5);
                var outcome = _bus.Produce(0, [sent], new(producer, seed % 2, sent));
                Assert.Equal(sent <= stored ? (true, (5L * seed) + sent) : (false, -1), (outcome.Error == KafkaError.None, outcome.Number));
                stored += sent == stored ? 1 : 0;
            }
        }
    }

    [Fact]
    public void A_forgotten_producer_must_begin_at_0_in_every_partition()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));
        _bus.Produce(0, [1], new(_id, 0, 0));
        _bus.Now += (long)TimeSpan.FromDays(9).TotalMilliseconds;
        _bus.Run<Outcome>(new NewProducer());
        Assert.Equal(KafkaError.UnknownProducerId, _bus.Produce(0, [1], new(_id, 0, 2)).Error);
        Assert.Equal(1, _bus.Produce(0, [1], new(_id, 1, 0)).Number);
        Assert.Equal(KafkaError.UnknownProducerId, _bus.Produce(1, [1], new(_id, 1, 1)).Error);
    }

    [Fact]
    public void Before_log_format_7_a_forgotten_producer_goes_on_in_every_partition_and_its_sequence_wraps()
    {
        _bus.Produce(0, [1], new(_id, 0, 0));
        _bus.Now += (long)TimeSpan.FromDays(9).TotalMilliseconds;
        Assert.NotEqual(_id, _bus.Run<Outcome>(new NewProducer()).Number);
        Assert.Equal(1, _bus.Produce(0, [1, 2], new(_id, 0, int.MaxValue)).Number);
        Assert.Equal(0, _bus.Produce(1, [1], new(_id, 0, 77)).Number);
        Assert.Equal(3, _bus.Produce(0, [1], new(_id, 0, 1)).Number);
    }
}
