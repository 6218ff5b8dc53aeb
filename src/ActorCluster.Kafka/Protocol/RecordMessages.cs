using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using Bytes = System.ReadOnlyMemory<byte>;

namespace ActorCluster.Kafka.Protocol;

/// <summary>The part of a message that is about one topic.</summary>
internal sealed record OfTopic<T>(string Name, T[] Partitions);

internal sealed record ProduceRequest([Versions(3)] string? Transaction, short Acks, int TimeoutMs, OfTopic<PartitionRecords>[] Topics);

internal sealed record PartitionRecords(int Index, Bytes Records);

internal sealed record ProduceResponse(OfTopic<ProducedPartition>[] Topics, [Versions(1)] int ThrottleMs = 0);

internal sealed record ProducedPartition(
    int Index, KafkaError Error, long Offset, [Versions(2)] long AppendUnixMs, [Versions(5)] long Start, [Versions(8)] int[] RecordErrors,
    [Versions(8)] string? Message);

internal sealed record InitProducerIdRequest(
    string? Transaction, int TimeoutMs, [Versions(3)] long Producer = -1, [Versions(3)] short Epoch = -1);

[Throttled]
internal sealed record InitProducerIdResponse(KafkaError Error, long Producer = -1, short Epoch = -1);

/// <summary>A node never begins a fetch session, so each request names all of its partitions.</summary>
internal sealed record FetchRequest(
    int Replica, int WaitMs, int MinBytes, int MaxBytes, sbyte Isolation, [Versions(7)] int Session, [Versions(7)] int SessionEpoch,
    OfTopic<WantedRecords>[] Topics, [Versions(7)] OfTopic<int>[]? Forgotten = null, [Versions(11)] string Rack = "");

internal sealed record WantedRecords(
    int Index, [Versions(9)] int LeaderEpoch, long Offset, [Versions(12)] int LastEpoch, [Versions(5)] long Start, int MaxBytes);

[Throttled]
internal sealed record FetchResponse([Versions(7)] KafkaError Error, [Versions(7)] int Session, OfTopic<FetchedRecords>[] Topics);

internal sealed record FetchedRecords(
    int Index, KafkaError Error, long Next, long NextStable, [Versions(5)] long Start, int[] Aborted, [Versions(11)] int PreferredReplica,
    Bytes Records);

internal sealed record ListOffsetsRequest(int Replica, [Versions(2)] sbyte Isolation, OfTopic<WantedOffset>[] Topics);

internal sealed record WantedOffset(int Index, [Versions(4)] int LeaderEpoch, long UnixMs);

[Throttled(2)]
internal sealed record ListOffsetsResponse(OfTopic<ListedOffset>[] Topics);

internal sealed record ListedOffset(int Index, KafkaError Error, long UnixMs, long Offset, [Versions(4)] int LeaderEpoch = -1);

internal static class TopicParts
{
    /// <summary>A response's topics, with a part for each part of the request.</summary>
    public static OfTopic<TTo>[] Map<T, TTo>(this OfTopic<T>[] topics, Func<string, T, TTo> map) =>
        Array.ConvertAll(topics, topic => new OfTopic<TTo>(topic.Name, Array.ConvertAll(topic.Partitions, each => map(topic.Name, each))));

    public static OfTopic<int>[] ByTopic(this IEnumerable<PartitionName> names) =>
        [.. names.Distinct().GroupBy(each => each.Topic, each => each.Partition, (topic, some) => new OfTopic<int>(topic, [.. some]))];

    public static IEnumerable<T> Flat<T>(this OfTopic<T>[] topics) => topics.SelectMany(topic => topic.Partitions);

    /// <summary>Maps the parts one after the other.</summary>
    public static Task<OfTopic<TTo>[]> MapAsync<T, TTo>(this OfTopic<T>[] topics, Func<string, T, Task<TTo>> map) => topics.SelectAsync(
        async topic => new OfTopic<TTo>(topic.Name, await topic.Partitions.SelectAsync(each => map(topic.Name, each))));

    public static async Task<TTo[]> SelectAsync<T, TTo>(this IEnumerable<T> parts, Func<T, Task<TTo>> map)
    {
        List<TTo> mapped = [];
        foreach (var each in parts)
        {
            mapped.Add(await map(each));
        }

        return [.. mapped];
    }
}
