using ActorCluster.Core;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Tells clients which brokers and topics there are. A node without a majority does not answer, so clients leave it.</summary>
internal sealed class MetadataApi(KafkaLog log, BrokerDirectory directory, SpacePartitions home, TopicIds topicIds, KafkaLimits limits)
{
    public async Task<MetadataResponse> DescribeAsync(Session session, MetadataRequest request)
    {
        var asked = request.Topics is [] && session.Request.Version == 0 ? null : request.Topics;
        var ids = (asked ?? []).Select(topic => topic.Id).Where(id => id != Guid.Empty).ToList();
        var names = await topicIds.FindNamesAsync(session, ids);
        var wanted = asked?.Where(topic => topic.Id == Guid.Empty).Select(topic => topic.Name).Union(names.Values).ToArray();
        var shapes = await log.ReadAsync(new ShapesQuery(wanted), session.Closed);
        var brokers = await directory.FindAsync();
        var topics = await shapes.Where(shape => wanted is not null || session.MaySee(shape.Topic))
            .SelectAsync(shape => DescribeTopicAsync(session, shape, brokers, request.CreatesTopics));
        var unknown = ids.Except(names.Keys).Select(id => new TopicMetadata(KafkaError.UnknownTopicId, "", id, IsInternal: false, []));
        return new(brokers.All, directory.ClusterId, brokers.Controller, [.. topics, .. unknown]);
    }

    private async Task<TopicMetadata> DescribeTopicAsync(Session session, TopicShape shape, Brokers brokers, bool createsTopics)
    {
        var error = await ErrorOfAsync(session, shape, createsTopics);
        if (error == KafkaError.None && shape.Partitions == 0)
        {
            shape = (await log.ReadAsync(new ShapesQuery([shape.Topic]), Consistency.Local, session.Closed))[0];
            error = shape.Partitions == 0 ? KafkaError.LeaderNotAvailable : error;
        }

        if (error != KafkaError.None)
        {
            return new(error, shape.Topic, Guid.Empty, IsInternal: false, []);
        }

        var partitions = Enumerable.Range(0, shape.Partitions).Select(index => PartitionOf(index, ReplicasOf(index)));
        return new(error, shape.Topic, topicIds.IdOf(shape), IsInternal: false, [.. partitions]);

        int[] ReplicasOf(int index) => home.PlaceOf(shape.Topic, index).Space is { } space
            ? session.Parts.BrokersOf(space, brokers.Live)
            : brokers.ReplicasOf(shape.Topic, index);
    }

    private static PartitionMetadata PartitionOf(int index, int[] replicas) => replicas is [var leader, ..]
        ? new(KafkaError.None, index, leader, -1, replicas, replicas, [])
        : new(KafkaError.LeaderNotAvailable, index, -1, -1, [], [], []);

    /// <summary>Creates a missing topic for a client that asks for that and may publish to it.</summary>
    private async Task<KafkaError> ErrorOfAsync(Session session, TopicShape shape, bool createsTopics)
    {
        var error = !session.MaySee(shape.Topic) ? KafkaError.TopicAuthorizationFailed
            : shape.Partitions > 0 ? KafkaError.None
            : Names.Check("topic", shape.Topic) is not null ? KafkaError.InvalidTopic
            : KafkaError.UnknownTopicOrPartition;
        if (error != KafkaError.UnknownTopicOrPartition || !createsTopics || !session.MayWrite(shape.Topic))
        {
            return error;
        }

        if (await log.ReadAsync(new IsReservedQuery(shape.Topic, log.NowUnixMs), Consistency.Local, session.Closed))
        {
            return KafkaError.TopicAuthorizationFailed;
        }

        var create = new ShapeTopic(shape.Topic, IsNew: true, limits.DefaultPartitions);
        return (await KafkaException.CatchAsync(() => log.ExecuteAsync<Outcome>(create, session.Closed))).Error switch
        {
            KafkaError.TopicAlreadyExists => KafkaError.None,
            KafkaError.NotLeaderOrFollower or KafkaError.RequestTimedOut => KafkaError.LeaderNotAvailable,

            // A limit forbids the topic. librdkafka and Java show only this refusal at once, and turn any other into a timeout.
            KafkaError.PolicyViolation => KafkaError.TopicAuthorizationFailed,
            var other => other,
        };
    }
}
