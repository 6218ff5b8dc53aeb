using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>
/// Checks the replicas that a client asks for, and throws a <see cref="KafkaException"/> for a mistake. Valid ones have no effect, because
/// every member of a space has all of its partitions.
/// </summary>
internal sealed class ReplicaAssignments(ReplicaGroup group, KafkaLimits limits)
{
    public short ReplicationFactor => (short)group.Members.Voters.Count;

    /// <summary>The number of a new topic's partitions.</summary>
    public int PartitionsOf(NewTopic topic)
    {
        if (topic.Replicas is 0 or < -1)
        {
            throw new KafkaException(KafkaError.InvalidReplicationFactor, "the replication factor must be positive, or -1 for the default");
        }

        if (topic.Assignments is [])
        {
            return topic.Partitions == -1 ? limits.DefaultPartitions : topic.Partitions;
        }

        if (topic.Partitions != -1 || topic.Replicas != -1)
        {
            throw new KafkaException(KafkaError.InvalidRequest, "with assignments, the partitions and the replication factor must be -1");
        }

        var numbers = topic.Assignments.Select(each => each.Index).Order();
        Require(numbers.SequenceEqual(Enumerable.Range(0, topic.Assignments.Length)), "partitions must be numbered from 0 without gaps");
        Check([.. topic.Assignments.Select(each => each.Brokers)]);
        return topic.Assignments.Length;
    }

    public void CheckAdded(GrowingTopic topic, TopicShape before)
    {
        var added = (long)topic.Partitions - before.Partitions;
        if (topic.Assignments.Length > 0 && before.Partitions > 0 && added > 0)
        {
            Require(topic.Assignments.Length == added, $"{added} partitions are added, but {topic.Assignments.Length} are assigned");
            Check([.. topic.Assignments.Select(each => each.Brokers)]);
        }
    }

    private void Check(int[][] partitions)
    {
        var known = group.Members.Members.Select(member => BrokerDirectory.IdOf(member.Name)).ToList();
        foreach (var brokers in partitions)
        {
            Require(brokers.Length > 0 && brokers.Length == partitions[0].Length, "all partitions need the same number of replicas");
            Require(brokers.Distinct().Count() == brokers.Length, "a partition names a broker twice");
            Require(brokers.All(known.Contains), $"a partition names an unknown broker; the brokers are {string.Join(", ", known)}");
        }
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new KafkaException(KafkaError.InvalidReplicaAssignment, otherwise);
        }
    }
}
