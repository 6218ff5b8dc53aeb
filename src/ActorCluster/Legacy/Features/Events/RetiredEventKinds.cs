using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using Proto = ActorCluster.Events.Wire;

namespace ActorCluster.Legacy.Events;

/// <summary>The kinds of operations on events that only earlier releases write.</summary>
internal static class RetiredEventKinds
{
    /// <summary>A receive that leaves the keys of silent members alone.</summary>
    public static DeclaredKind Receive(Func<Proto.TopicChange, ReceiveEvents> read, Func<ReceiveEvents, OperationCost> cost) =>
        new ProtobufKind<Proto.TopicChange, ReceiveEvents>(LogKind.Format4Receive, wire => read(wire) with { StandsIn = false }, cost);

    /// <summary>A produce without compressed batches.</summary>
    public static DeclaredKind KafkaProduce(Func<ProduceBatches, OperationCost> cost) =>
        new HandCodedKind<ProduceBatches>(LogKind.Format6KafkaProduce, KafkaCoding.DecodeProduce, cost);
}
