using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Records;
using ActorCluster.Core.Tests.Events;

namespace ActorCluster.Core.Tests.Kafka;

/// <summary>Short words for Kafka's operations on topic "t" and group "g".</summary>
internal static class KafkaSteps
{
    /// <summary>Applies an operation as it comes out of the log.</summary>
    public static T Run<T>(this EventBus bus, KafkaOperation operation)
    {
        var writer = new RecordWriter();
        (operation as IHandCoded)?.Write(writer);
        return (T)(object)bus.Do(operation switch
        {
            TransactionOperation => TransactionCoding.Decode(writer.Written),
            IOffsetOperation => OffsetCoding.Decode(writer.Written),
            _ => KafkaCoding.Decode(KafkaCoding.Encode(operation)),
        });
    }

    public static T Find<T>(this EventBus bus, KafkaQuery<T> query) => bus.Ask<Found<T>>(query).Value;

    public static Outcome Produce(this EventBus bus, int partition, IEnumerable<long> timestamps, BatchSequence? sequence = null)
    {
        NewEvent[] records = [.. timestamps.Select(each => new NewEvent("", "", new byte[40]) { Form = new(each, false, null, default) })];
        return ((Outcomes)bus.Do(new ProduceBatches([new("t", partition, sequence ?? new(-1, -1, -1), records)]))).Parts[0];
    }

    public static FetchedPartition Fetch(this EventBus bus, int partition, long offset, int maxBytes = int.MaxValue) =>
        bus.Find(new FetchQuery([new("t", partition, offset, maxBytes)], int.MaxValue))[0];

    public static KafkaError Commit(this EventBus bus, int partition, long offset, MemberName? sender = null, long seen = long.MaxValue)
    {
        var outcome = bus.Run<GroupOutcome>(new CommitOffsets("g", sender ?? new("", null, -1), seen, [new("t", partition, offset, "")]));
        return outcome.Parts?[0] ?? outcome.Error;
    }
}
