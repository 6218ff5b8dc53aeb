namespace ActorCluster.Members;

/// <summary>Where Kafka clients reach this node. The listener writes it, and the other members are told. Thread-safe.</summary>
internal sealed class KafkaAddress
{
    /// <summary>Null while the node serves no Kafka clients.</summary>
    public string? Current { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
