using ActorCluster.Core.Kafka;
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

    [Fact]
    public void A_forgotten_producer_goes_on_in_every_partition_and_its_sequence_wraps()
    {
        _bus.Produce(0, [1], new(_id, 0, 0));
        _bus.Now += (long)TimeSpan.FromDays(9).TotalMilliseconds;
        Assert.NotEqual(_id, _bus.Run<Outcome>(new NewProducer()).Number);
        Assert.Equal(1, _bus.Produce(0, [1, 2], new(_id, 0, int.MaxValue)).Number);
        Assert.Equal(0, _bus.Produce(1, [1], new(_id, 0, 77)).Number);
        Assert.Equal(3, _bus.Produce(0, [1], new(_id, 0, 1)).Number);
    }
}
