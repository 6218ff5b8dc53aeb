using ActorCluster.Core;
using ActorCluster.Core.Kafka;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;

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
            Cost = _ => new() { NeedsHeap = true },
        },
        new HandCodedKind<KafkaOperation>(ChangeKind, KafkaCoding.Decode)
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = operation => new() { Topic = operation is ShapeTopic { IsNew: true } shape ? shape.Topic : null },
        },
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) => null;
}
