using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces;

/// <summary>Finds the replica for a request to a space, at this node or another. Thread-safe.</summary>
internal sealed class SpaceAccess(NodeId self, HostedSpaces held, NodeBeats beats, Relay relay, ReplicaUses uses)
{
    /// <summary>This node's replica, if it takes requests.</summary>
    public HostedSpace? LocalOf(Space space) => held.Find(space.Layout.Group) is { Serves: true } replica ? replica : null;

    /// <inheritdoc cref="ReplicaUses.BeginAsync"/>
    public ValueTask<ReplicaUse> UseAsync(HostedSpace local) => uses.BeginAsync(local);

    /// <summary>Opens a call to a replica, which may be this node's.</summary>
    /// <param name="space">Null for the default space.</param>
    /// <param name="protocol">What the call is for.</param>
    /// <exception cref="ReadUnavailableException">No node of the space is up.</exception>
    public RelayCall Open(Space? space, RelayProtocol protocol) => relay.Open(
        space is null || LocalOf(space) is not null ? self : ServerOf(space), space?.Layout.Group ?? 0, protocol);

    /// <summary>The node to send requests to: the leader, which saves a hop, else a replica that has caught up, else the oldest.</summary>
    public NodeId? FindServerOf(Space space)
    {
        var (best, bestRank) = (default(NodeId), 0);
        foreach (var replica in space.Layout.All)
        {
            var stays = space.Layout.Replicas.Contains(replica);
            var rank = beats.Of(replica.Node) is not { } beat ? 0 : beat.Replicas.GetValueOrDefault(space.Layout.Group) switch
            {
                { Role: "failed" } => 0,
                _ when beat.IsAside => 1,
                { Role: "leader" } when stays => 6,
                { IsServing: true } => stays ? 5 : 4,
                _ when space.Layout is { Stage: SpaceStage.Settled } layout && layout.Leader == replica.Node => 3,
                _ => stays ? 2 : 0,
            };
            (best, bestRank) = rank > bestRank ? (replica.Node, rank) : (best, bestRank);
        }

        return bestRank > 0 ? best : null;
    }

    private NodeId ServerOf(Space space) => FindServerOf(space) ?? throw new ReadUnavailableException(
        $"no node of space '{space.Name}' answers: {string.Join(", ", space.Layout.Replicas.Select(replica => replica.Node))}");
}
