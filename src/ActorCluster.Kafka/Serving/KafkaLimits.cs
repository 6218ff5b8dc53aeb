namespace ActorCluster.Kafka.Serving;

/// <summary>The node's settings that Kafka clients meet.</summary>
internal sealed record KafkaLimits(int MaxRequestBytes, int DefaultPartitions, TimeSpan MaxTransactionTimeout);
