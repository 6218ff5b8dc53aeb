using ActorCluster.Core;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Records;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Tells clients which brokers and topics there are. A node without a majority does not answer, so clients leave it.</summary>
internal static class MetadataApi
{
    public static async Task<MetadataResponse> DescribeAsync(Session session, MetadataRequest request)
    {
        var cluster = session.Cluster;
        var wanted = request.Topics is [] && session.Request.Version == 0 ? null : request.Topics?.Distinct().ToArray();
        var shapes = await cluster.ReadAsync(new ShapesQuery(wanted), session.Closed);
        var (brokers, leader) = await cluster.Brokers.FindAsync();
        int[] replicas = [leader.Id, .. brokers.Select(broker => broker.Id).Where(id => id != leader.Id)];
        var topics = await shapes.Where(shape => wanted is not null || session.MaySee(shape.Topic)).InTurnAsync(async shape =>
        {
            var error = await ErrorOfAsync(session, shape, request.CreatesTopics);
            var partitions = Enumerable.Range(0, error == KafkaError.None ? Math.Max(1, shape.Partitions) : 0)
                .Select(index => PartitionOf(
                    index, cluster.PlaceOf(shape.Topic, index).Space is { } space ? session.Parts.BrokersOf(space, brokers) : replicas));
            return new TopicMetadata(error, shape.Topic, IsInternal: false, [.. partitions]);
        });
        return new(brokers, $"{cluster.Replica.ClusterId:x16}", leader.Id, topics);
    }

    public static async Task<FindCoordinatorResponse> FindCoordinatorAsync(Session session, FindCoordinatorRequest request)
    {
        if (request.IsTransaction)
        {
            return new(ProducedRecords.NoTransactions().Error, ProducedRecords.NoTransactions().Message);
        }

        await session.Cluster.ReadAsync(new ShapesQuery([]), session.Closed);
        var (_, leader) = await session.Cluster.Brokers.FindAsync();
        return new(KafkaError.None, null, leader.Id, leader.Host, leader.Port);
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

        var create = new ShapeTopic(shape.Topic, IsNew: true);
        return (await KafkaException.CatchAsync(() => session.Cluster.ExecuteAsync<Outcome>(create, session.Closed))).Error switch
        {
            // Another client may just have created it with more partitions. This one asks again.
            KafkaError.TopicAlreadyExists or KafkaError.NotLeaderOrFollower or KafkaError.RequestTimedOut => KafkaError.LeaderNotAvailable,
            var other => other,
        };
    }
}
