using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Routing;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;

namespace ActorCluster.Kafka.Serving;

/// <summary>The spaces whose partitions of spread topics one connection uses. They stay awake until it ends.</summary>
internal sealed class SpreadParts(
    NodeId self, SpacePartitions home, PlanView plans, SpaceAccess access, Func<ServedReplica, SpacePartitions> partitionsOf) : IDisposable
{
    private readonly ConcurrentDictionary<HostedSpace, ReplicaUse> _used = [];

    /// <summary>This node's replica of a space; the connection's own for null.</summary>
    /// <exception cref="KafkaException">This node has none, so the client must ask for metadata again.</exception>
    public async ValueTask<SpacePartitions> OfAsync(string? name)
    {
        try
        {
            return name is null ? home : partitionsOf(await UseAsync(name));
        }
        catch (ReadUnavailableException cause)
        {
            throw new KafkaException(KafkaError.NotLeaderOrFollower, cause.Message);
        }
    }

    /// <summary>The brokers that hold a space, its leader first; none if no such broker is known.</summary>
    public int[] BrokersOf(string name, BrokerAddress[] brokers)
    {
        if (plans.Current.Find(name) is not { } space)
        {
            return [];
        }

        var best = access.FindServerOf(space);
        var ids = space.Layout.Replicas.OrderBy(replica => replica.Node != best).Select(replica => BrokerDirectory.IdOf(replica.Node));
        return [.. ids.Where(id => brokers.Any(broker => broker.Id == id))];
    }

    public void Dispose() => _used.Values.ToList().ForEach(use => use.Dispose());

    private async ValueTask<ServedReplica> UseAsync(string name)
    {
        var space = await plans.FindServedAsync(name, CancellationToken.None);
        if (space is null || access.LocalOf(space) is not { } replica)
        {
            throw new ReadUnavailableException($"{self} does not hold space '{name}'");
        }

        var use = await access.UseAsync(replica);
        if (!_used.TryAdd(replica, use))
        {
            use.Dispose();
        }

        return use.Served;
    }
}
