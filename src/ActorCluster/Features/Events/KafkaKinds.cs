using ActorCluster.Core.Audit;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Legacy.Events;
using static ActorCluster.Operations.OperationCost;

namespace ActorCluster.Events;

/// <summary>Kafka's partitions, producers and groups. Every member applies them, whether or not it serves Kafka clients.</summary>
internal sealed class KafkaKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<ProduceBatches>(LogKind.KafkaProduce, bytes => KafkaCoding.DecodeProduce(bytes, Decompression.Unpack), CostOf),
        new HandCodedKind<ShapeTopic>(LogKind.KafkaCleanup, CleanupChange.Decode, CostOf),
        RetiredEventKinds.KafkaProduce(CostOf),
        new HandCodedKind<KafkaOperation>(LogKind.KafkaChange, KafkaCoding.Decode, CostOf),
        new HandCodedKind<KafkaOperation>(LogKind.KafkaOffsets, OffsetCoding.Decode, CostOf),
        new HandCodedKind<KafkaOperation>(LogKind.KafkaTransaction, TransactionCoding.Decode, CostOf),
        new HandCodedKind<ShapeTopic>(LogKind.KafkaSettings, SettingsChange.Decode, CostOf),
        new HandCodedKind<AbortTransaction>(LogKind.AbortTransaction, AbortTransaction.Decode, _ => ContinuesWork),
        new HandCodedKind<ReserveTopic>(LogKind.ReserveTopic, ReserveTopic.Decode, _ => SteersWork),
    ];

    public AuditedChange? Describe(Core.Operation operation) => operation switch
    {
        ShapeTopic shape => new(shape.IsNew ? "topic.create" : "topic.configure", shape.Topic) { Details = EventDetails.Of(shape) },
        DeleteRecords trim => new("topic.delete-records", $"{trim.Topic}/{trim.Partition} before {trim.Offset}"),
        AbortTransaction abort => new("topic.abort-transaction", $"{abort.Topic}/{abort.Id}"),
        DeleteKafkaGroup group => new("group.delete", group.Group),
        DeleteOffsets group => new("group.delete-offsets", group.Group),
        CommitOffsets { Sender.Generation: < 0 } group => new("group.set-offsets", group.Group),
        _ => null,
    };

    public static Machine.Wire.Operation ToWire(KafkaOperation operation) => operation is IHandCoded coded
        ? WireOperations.Of(coded)
        : WireOperations.Of(LogKind.KafkaChange, KafkaCoding.Encode(operation).Span);

    /// <summary>The cost of giving a topic so many partitions.</summary>
    public static HeapGrowth PartitionsOf(string topic, long count) => new(HeapKind.Partitions, counts =>
        (Math.Clamp(count, 1, TopicPartitions.MaxCount) - (counts.FindTopic(topic)?.PartitionCount ?? 1)) * EventWeights.Partition);

    private static HeapGrowth Members(long bytes) => new(HeapKind.KafkaGroups, GroupTable.Members.WeightOf(bytes));

    private static int NewTopicsOf(string group, IEnumerable<PartitionCommit> commits, StateCounts counts) =>
        commits.Select(each => each.Topic).Distinct().Count(topic => counts.FindTopic(topic)?.CommitsIfAny?.Groups.Contains(group) != true);

    private static OperationCost CostOfOffsets(string group, IReadOnlyList<PartitionCommit> commits) =>
        (commits.Sum(each => each.Metadata.Length) > SmallBytes ? Data : FreesSpace) with
        {
            KafkaGroup = group,
            Heap = new(HeapKind.KafkaOffsets, counts => NewTopicsOf(group, commits, counts) * EventWeights.OfCommits(group)),
        };

    private static OperationCost CostOf(KafkaOperation operation) => operation switch
    {
        ProduceBatches => BulkData,
        ShapeTopic { IsNew: true } shape => Setup with { Topic = shape.Topic, Heap = PartitionsOf(shape.Topic, shape.Partitions ?? 1) },
        ShapeTopic shape => shape.Partitions is { } count ? Setup with { Heap = PartitionsOf(shape.Topic, count) } : SteersWork,
        JoinMember join =>
            ContinuesWork with { KafkaGroup = join.Group, Heap = Members(join.Member.Protocols.Sum(each => each.Metadata.Length)) },
        HearMember { Assignments: { } all } => ContinuesWork with { Heap = Members(all.Sum(each => each.Assignment.Length)) },
        NewProducer or HearMember => ContinuesWork,
        CommitOffsets commit => CostOfOffsets(commit.Group, commit.Commits),
        RemoveMembers or DeleteKafkaGroup or DeleteRecords or DeleteOffsets or ExpireGroup => FreesSpace,
        ExtendTransaction extend =>
            ContinuesWork with { Heap = new(HeapKind.KafkaGroups, extend.Partitions.Count * TransactionTable.Partitions.WeightOf(0)) },
        StageOffsets stage => CostOfOffsets(stage.Group, stage.Commits),
        InitTransactions or EndTransaction or ExpireTransaction => ContinuesWork,
        _ => throw Undeclared(operation),
    };
}
