using ActorCluster.Events;
using ActorCluster.Replication.Requests;

namespace ActorCluster.Kafka.Serving;

/// <summary>One space's partitions at this node.</summary>
internal sealed class SpacePartitions(KafkaLog log, TopicService topics, NodeView view, WriteThrottle throttle)
{
    private static readonly TimeSpan CutOffAfter = TimeSpan.FromSeconds(3);

    public KafkaLog Log => log;

    public bool IsCutOff => view.WithoutLeader > CutOffAfter;

    /// <inheritdoc cref="WriteThrottle.ThrottleTime"/>
    public TimeSpan ThrottleTime => throttle.ThrottleTime;

    public bool IsStopped => topics.IsStopped;

    public Signals.Signal NewsOf(string topic) => topics.NewsOf(topic);

    /// <summary>The space of a spread topic's partition, and the partition's number there. The space is null for any other.</summary>
    public (string? Space, int Partition) PlaceOf(string topic, int partition) =>
        partition >= 0 && view.Counts?.SpreadOf(topic) is [_, ..] spaces
            ? (spaces[partition % spaces.Count], partition / spaces.Count)
            : (null, partition);
}
