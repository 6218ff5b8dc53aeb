using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;
using ActorCluster.Machine;
using static ActorCluster.OperationCost;

namespace ActorCluster.Events;

/// <summary>Kafka's partitions, producers and groups. Every member applies them, whether or not it serves Kafka clients.</summary>
internal sealed class KafkaKinds : IOperationSet
{
    public const int ProduceKind = 1570;
    public const int ChangeKind = 1571;

    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<ProduceBatches>(ProduceKind, LogFormat.CheckedOutcomes, KafkaCoding.DecodeProduce, CostOf),
        new HandCodedKind<KafkaOperation>(ChangeKind, LogFormat.CheckedOutcomes, KafkaCoding.Decode, CostOf),
    ];

    /// <summary>The cost of giving a topic so many partitions.</summary>
    public static HeapGrowth PartitionsOf(string topic, long count) => new(HeapKind.Partitions, counts =>
        (Math.Clamp(count, 1, TopicPartitions.MaxCount) - (counts.FindTopic(topic)?.PartitionCount ?? 1)) * EventWeights.Partition);

    private static HeapGrowth Members(long bytes) => new(HeapKind.KafkaGroups, GroupTable.Members.WeightOf(bytes));

    private static long NewOffsetsOf(CommitOffsets commit, StateCounts counts) =>
        commit.Commits.Count(each => counts.FindTopic(each.Topic)?.CommitsIfAny?.Find(commit.Group, each.Partition) is null);

    private static OperationCost CostOf(KafkaOperation operation) => operation switch
    {
        ProduceBatches => BulkData,
        ShapeTopic { IsNew: true } shape => Data with { Topic = shape.Topic, Heap = PartitionsOf(shape.Topic, shape.Partitions ?? 1) },
        ShapeTopic shape => shape.Partitions is { } count ? Data with { Heap = PartitionsOf(shape.Topic, count) } : SteersWork,
        JoinMember join => ContinuesWork with { Heap = Members(join.Member.Protocols.Sum(each => each.Metadata.Length)) },
        HearMember { Assignments: { } all } => ContinuesWork with { Heap = Members(all.Sum(each => each.Assignment.Length)) },
        NewProducer or HearMember => ContinuesWork,
        CommitOffsets commit => (commit.Commits.Sum(each => each.Metadata.Length) > SmallBytes ? Data : FreesSpace) with
        {
            Heap = new(HeapKind.KafkaOffsets, counts => NewOffsetsOf(commit, counts) * EventWeights.Commit),
        },
        RemoveMembers or DeleteKafkaGroup or DeleteRecords => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
