using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Apis;
using Xunit;
using static ActorCluster.Core.Kafka.KafkaError;

namespace ActorCluster.Tests.Kafka;

public sealed class RetriedBatchesTests
{
    private readonly RetriedBatches _batches = new();

    [Fact]
    public void Only_the_batches_in_flight_behind_a_timeout_are_repeated_instead_of_out_of_order()
    {
        Assert.Equal(RequestTimedOut, Report(RequestTimedOut));
        Assert.Equal(OutOfOrderSequenceNumber, Report(OutOfOrderSequenceNumber, partition: 1));
        Assert.All(Enumerable.Range(0, 4), _ => Assert.Equal(NotEnoughReplicas, Report(OutOfOrderSequenceNumber)));
        Assert.Equal(OutOfOrderSequenceNumber, Report(OutOfOrderSequenceNumber));
    }

    [Fact]
    public void A_stored_batch_ends_the_repeating()
    {
        Report(NotLeaderOrFollower);
        Assert.Equal([NotEnoughReplicas, None, UnknownProducerId], [Report(UnknownProducerId), Report(None), Report(UnknownProducerId)]);
    }

    private KafkaError Report(KafkaError error, int partition = 0) => _batches.Report(new("t", partition), new(error)).Error;
}
