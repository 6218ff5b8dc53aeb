using System.Text;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Kafka.Serving;

/// <summary>
/// Deals partitions, groups and transactions out to the brokers. Every node serves every request, so this is only advice. It does not
/// depend on the Raft leader: when a node hangs or dies, only the clients of its own share have to move.
/// </summary>
/// <param name="All">The listed brokers, ordered by ID. Some may have just gone down.</param>
/// <param name="Live">The brokers that respond, ordered by ID; at least one.</param>
/// <param name="Voters">The IDs of all voters in order, including those that are down.</param>
/// <param name="Healthy">The brokers that can have a share, ordered by ID; at least one.</param>
/// <param name="Controller">The broker for administration.</param>
internal sealed record Brokers(BrokerAddress[] All, BrokerAddress[] Live, int[] Voters, BrokerAddress[] Healthy, int Controller)
{
    /// <summary>A topic's partitions go to the voters in turn. Those of a failed voter go to the healthy brokers in turn.</summary>
    public BrokerAddress For(string name, int partition = 0)
    {
        var (round, place) = Math.DivRem((long)Murmur2.Of(Encoding.UTF8.GetBytes(name)) + partition, Math.Max(1, Voters.Length));
        return Array.Find(Healthy, each => each.Id == Voters.ElementAtOrDefault((int)place)) ?? Healthy[round % Healthy.Length];
    }

    /// <summary>The partition's leader comes first.</summary>
    public int[] ReplicasOf(string topic, int partition) => [.. Live.Prepend(For(topic, partition)).Select(each => each.Id).Distinct()];
}
