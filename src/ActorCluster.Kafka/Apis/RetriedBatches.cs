using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;

namespace ActorCluster.Kafka.Apis;

/// <summary>
/// Has a client repeat the batches that it sent behind one that it must repeat. Say batch 1 times out, and batch 2 is then out of order.
/// If librdkafka hears that, it sends both under a new epoch, and a delayed copy of batch 1 becomes a duplicate.
/// </summary>
internal sealed class RetriedBatches
{
    /// <summary>A client can name any partition.</summary>
    private const int MaxPartitions = 10_000;

    /// <summary>How many batches may still be in flight behind a partition's failed one.</summary>
    private readonly Dictionary<PartitionName, int> _behind = [];

    /// <summary>Takes one connection's outcomes in their order, and returns each as the client is to see it.</summary>
    public Outcome Report(PartitionName partition, Outcome outcome)
    {
        _behind.Remove(partition, out var behind);
        switch (outcome.Error)
        {
            case KafkaError.RequestTimedOut or KafkaError.NotLeaderOrFollower or KafkaError.NotEnoughReplicas
                when _behind.Count < MaxPartitions:
                _behind[partition] = Producers.KeptBatches - 1;
                return outcome;
            case KafkaError.OutOfOrderSequenceNumber or KafkaError.UnknownProducerId when behind > 0:
                _behind[partition] = behind - 1;
                return new(KafkaError.NotEnoughReplicas, "an earlier batch must be sent again first");
            default:
                return outcome;
        }
    }
}
