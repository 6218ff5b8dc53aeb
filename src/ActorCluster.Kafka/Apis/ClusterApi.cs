using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Describes the brokers. A node without a majority does not answer, so clients leave it.</summary>
internal sealed class ClusterApi(KafkaLog log, BrokerDirectory directory, string space)
{
    /// <summary>A client looks for a coordinator just after its old one has died, and must not be sent back there.</summary>
    private const long MaxAgeMs = 50;

    public async Task<DescribeClusterResponse> DescribeAsync(Session session, DescribeClusterRequest request)
    {
        if (request.Endpoints != DescribeClusterRequest.OfBrokers)
        {
            return new(KafkaError.UnsupportedEndpointType, "a node has only a broker's address", request.Endpoints, "", -1, []);
        }

        var brokers = await FindBrokersAsync(session);
        var described = Array.ConvertAll(brokers.All, each => new DescribedBroker(each.Id, each.Host, each.Port));
        return new(KafkaError.None, null, request.Endpoints, directory.ClusterId, brokers.Controller, described);
    }

    /// <summary>The one directory has the space's name, because users need not know the node's paths.</summary>
    public async Task<DescribeLogDirsResponse> DescribeLogDirsAsync(Session session, DescribeLogDirsRequest request)
    {
        var wanted = request.Topics?.Map((topic, index) => new PartitionName(topic, index)).Flat().ToHashSet();
        var sizes = await log.ReadAsync(new SizesQuery(wanted?.Select(each => each.Topic).Distinct().ToList()), session.Closed);
        var topics = from each in sizes
                     where session.MaySee(each.Topic)
                     let all = each.Bytes.Select((bytes, index) => new PartitionSize(index, bytes))
                     let shown = all.Where(size => wanted?.Contains(new(each.Topic, size.Index)) != false)
                     select new OfTopic<PartitionSize>(each.Topic, [.. shown]);
        return new(KafkaError.None, [new(KafkaError.None, $"/{space}", [.. topics])]);
    }

    public async Task<FindCoordinatorResponse> FindCoordinatorAsync(Session session, FindCoordinatorRequest request)
    {
        var brokers = await FindBrokersAsync(session);
        var only = Find(request.Key);
        var isOfProducer = request.Type == CoordinatorType.Transaction && only.Error == KafkaError.None;
        if (isOfProducer && await session.Offsets.WithholdsCoordinatorAsync(request.Key))
        {
            only = new(request.Key, -1, "", -1, KafkaError.CoordinatorNotAvailable, "the transaction is being resumed: ask again");
        }

        return new(only.Error, only.Message, only.Id, only.Host, only.Port, Array.ConvertAll(request.Keys, Find));

        Coordinator Find(string key)
        {
            var (error, message) = request.Type switch
            {
                CoordinatorType.Group => new Outcome(),
                CoordinatorType.Transaction => TransactionsApi.Check(session, key),
                _ => new(KafkaError.InvalidRequest, "only groups and transactions have coordinators"),
            };
            var broker = error == KafkaError.None ? brokers.For(key) : new(-1, "", -1);
            return new(key, broker.Id, broker.Host, broker.Port, error, message);
        }
    }

    private async Task<Brokers> FindBrokersAsync(Session session)
    {
        await log.ReadAsync(new ShapesQuery([]), session.Closed);
        return await directory.FindAsync(MaxAgeMs);
    }
}
