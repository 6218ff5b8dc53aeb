using ActorCluster.Core;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using Akka.Event;

namespace ActorCluster.Kafka.Apis;

/// <summary>Stores one connection's batches. Every value of acks waits for a majority's disks.</summary>
internal sealed class ProduceApi(Session session, SpacePartitions home, KafkaLimits limits, Mute mute, ILoggingAdapter logger)
{
    /// <summary>By the space of a spread topic's partition; "" for the connection's own.</summary>
    private readonly Dictionary<string, ProduceQueue> _queues = [];

    public Mute Mute => mute;

    /// <summary>The batches have their place in the order when this returns.</summary>
    /// <returns>Null for acks=0.</returns>
    /// <exception cref="KafkaException">A batch with acks=0 has failed. Only a closed connection can tell that.</exception>
    public async Task<ProduceResponse?> HandleAsync(ProduceRequest request, int version)
    {
        Outcome? refusal = version < 3 ? new(KafkaError.UnsupportedVersion, "only clients of Kafka 0.11 and later can produce")
            : request.Transaction is { Length: > 0 } id && !session.MayTransact(id) ? TransactionsApi.Check(session, id)
            : request.Acks is < -1 or > 1 ? new(KafkaError.InvalidRequiredAcks)
            : null;
        var stored = request.Topics.Map((topic, batch) => (batch.Index, Outcome: Enqueue(topic, batch, refusal)));
        await Task.WhenAll(stored.Flat().Select(each => each.Outcome));
        if (request.Acks != 0)
        {
            return new(stored.Map((_, each) => ResponseOf(each.Index, each.Outcome.Result)), mute.LeftMs);
        }

        return stored.Flat().Select(each => each.Outcome.Result).FirstOrDefault(each => each.Error != KafkaError.None) is { } failed
            ? throw new KafkaException(failed.Error, $"a batch with acks=0 was not stored: {failed.Message ?? $"{failed.Error}"}")
            : null;
    }

    private static ProducedPartition ResponseOf(int index, Outcome outcome) =>
        new(index, outcome.Error, outcome.Number, -1, outcome.Start, [], outcome.Message);

    private Task<Outcome> Enqueue(string topic, PartitionRecords batch, Outcome? refusal)
    {
        refusal ??= !session.MayWrite(topic) ? new(KafkaError.TopicAuthorizationFailed, $"it needs write permission for +topics/{topic}")
            : Names.Check("topic", topic) is { } name ? new(KafkaError.InvalidTopic, name.Message)
            : null;
        if (refusal is not null)
        {
            return Task.FromResult(refusal);
        }

        var (space, partition) = home.PlaceOf(topic, batch.Index);
        if (!_queues.TryGetValue(space ?? "", out var queue))
        {
            _queues[space ?? ""] = queue = new(session, space, limits, mute, logger);
        }

        return queue.Add(topic, batch with { Index = partition });
    }
}
