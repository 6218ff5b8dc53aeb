using ActorCluster.Core;
using ActorCluster.Core.Kafka;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;
using static ActorCluster.Modules.Declaring.OperationCost;

namespace ActorCluster.Modules;

/// <summary>Kafka's partitions, producers and groups. Every member applies them, whether or not it serves Kafka clients.</summary>
internal sealed class KafkaKinds : IOperationSet
{
    public const int ProduceKind = 1570;
    public const int ChangeKind = 1571;

    public IEnumerable<OperationKind> Kinds =>
    [
        new HandCodedKind<ProduceBatches>(ProduceKind, KafkaCoding.DecodeProduce)
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = CostOf,
        },
        new HandCodedKind<KafkaOperation>(ChangeKind, KafkaCoding.Decode)
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = CostOf,
        },
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) => null;

    private static OperationCost CostOf(KafkaOperation operation) => operation switch
    {
        ProduceBatches => BulkData,
        ShapeTopic { IsNew: true } shape => Data with { Topic = shape.Topic },
        ShapeTopic shape => shape.Partitions is null ? SteersWork : Data,
        NewProducer or JoinMember or HearMember => ContinuesWork,
        CommitOffsets commit => commit.Commits.Sum(each => each.Metadata.Length) > SmallBytes ? Data : FreesSpace,
        RemoveMembers or DeleteKafkaGroup or DeleteRecords => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
