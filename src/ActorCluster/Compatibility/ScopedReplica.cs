using ActorCluster.Client;
using ActorCluster.Spaces;

namespace ActorCluster;

/// <summary>Lets the node's own interfaces follow the <see cref="SpaceScope"/>. They can reach only the replicas that run here.</summary>
internal static class ScopedReplica
{
    /// <summary>Finds the replica of the caller's named space; null outside of one.</summary>
    /// <exception cref="InvalidOperationException">It does not run at this node. For a saga step or a projection, it does.</exception>
    public static Replica? Of(LocalNode node)
    {
        if (SpaceScope.Current is not { } space || space == SpaceScope.Default)
        {
            return null;
        }

        var planned = node.Spaces.Plan.Current.Find(space);
        if (SpaceScope.WorkIn(space)?.Incarnation is { } required && (planned is null || !required.Allows(planned.Incarnation)))
        {
            throw new InvalidOperationException($"space '{space}' {Incarnation.Replaced}");
        }

        return node.Replicas.FirstOrDefault(replica => planned is not null && replica.Scope.Binding?.Incarnation == planned.Incarnation)
            ?? throw new InvalidOperationException($"space '{space}' does not run at this node: use IActorCluster, which reaches any");
    }
}
