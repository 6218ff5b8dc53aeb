using ActorCluster.Core;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Tells clients which brokers and topics there are. A node without a majority does not answer, so clients leave it.</summary>
internal static class MetadataApi
{
    public static async Task<MetadataResponse> DescribeAsync(Session session, MetadataRequest request)
    {
        var cluster = session.Cluster;
        var asked = request.Topics is [] && session.Request.Version == 0 ? null : request.Topics;
        var ids = (asked ?? []).Select(topic => topic.Id).Where(id => id != Guid.Empty).ToList();
        var names = await TopicIds.FindNamesAsync(session, ids);
        var wanted = asked?.Where(topic => topic.Id == Guid.Empty).Select(topic => topic.Name).Union(names.Values).ToArray();
        var shapes = await cluster.ReadAsync(new ShapesQuery(wanted), session.Closed);
        var brokers = await cluster.Brokers.FindAsync();
        var topics = await shapes.Where(shape => wanted is not null || session.MaySee(shape.Topic))
            .InTurnAsync(shape => DescribeTopicAsync(session, shape, brokers, request.CreatesTopics));
        var unknown = ids.Except(names.Keys).Select(id => new TopicMetadata(KafkaError.UnknownTopicId, "", id, IsInternal: false, []));
        return new(brokers.All, cluster.Id, brokers.Controller, [.. topics, .. unknown]);
    }

    private static async Task<TopicMetadata> DescribeTopicAsync(Session session, TopicShape shape, Brokers brokers, bool createsTopics)
    {
        var cluster = session.Cluster;
        var error = await ErrorOfAsync(session, shape, createsTopics);
        if (error == KafkaError.None && shape.Partitions == 0)
        {
            shape = (await cluster.ReadAsync(new ShapesQuery([shape.Topic]), Consistency.Local, session.Closed))[0];
            error = shape.Partitions == 0 ? KafkaError.LeaderNotAvailable : error;
        }

        if (error != KafkaError.None)
        {
            return new(error, shape.Topic, Guid.Empty, IsInternal: false, []);
        }

        var partitions = Enumerable.Range(0, shape.Partitions).Select(index => PartitionOf(index, ReplicasOf(index)));
        return new(error, shape.Topic, cluster.IdOf(shape), IsInternal: false, [.. partitions]);

        int[] ReplicasOf(int index) => cluster.PlaceOf(shape.Topic, index).Space is { } space
            ? session.Parts.BrokersOf(space, brokers.All)
            : brokers.ReplicasOf(shape.Topic, index);
    }

    private static PartitionMetadata PartitionOf(int index, int[] replicas) => replicas is [var leader, ..]
        ? new(KafkaError.None, index, leader, -1, replicas, replicas, [])
        : new(KafkaError.LeaderNotAvailable, index, -1, -1, [], [], []);

    /// <summary>Creates a missing topic for a client that asks for that and may publish to it.</summary>
    private static async Task<KafkaError> ErrorOfAsync(Session session, TopicShape shape, bool createsTopics)
    {
        var error = !session.MaySee(shape.Topic) ? KafkaError.TopicAuthorizationFailed
            : shape.Partitions > 0 ? KafkaError.None
            : Names.Check("topic", shape.Topic) is not null ? KafkaError.InvalidTopic
            : KafkaError.UnknownTopicOrPartition;
        if (error != KafkaError.UnknownTopicOrPartition || !createsTopics || !session.MayWrite(shape.Topic))
        {
            return error;
        }

        var create = new ShapeTopic(shape.Topic, IsNew: true, session.Cluster.Replica.Settings.Kafka.DefaultPartitions);
        return (await KafkaException.CatchAsync(() => session.Cluster.ExecuteAsync<Outcome>(create, session.Closed))).Error switch
        {
            KafkaError.TopicAlreadyExists => KafkaError.None,
            KafkaError.NotLeaderOrFollower or KafkaError.RequestTimedOut => KafkaError.LeaderNotAvailable,

            // A limit forbids the topic. librdkafka and Java show only this refusal at once, and turn any other into a timeout.
            KafkaError.PolicyViolation => KafkaError.TopicAuthorizationFailed,
            var other => other,
        };
    }
}
