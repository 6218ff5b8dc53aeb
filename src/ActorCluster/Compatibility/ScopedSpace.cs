using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces;

namespace ActorCluster.Compatibility;

/// <summary>Lets the node's own interfaces follow the <see cref="SpaceScope"/>. They can reach only the replicas that run here.</summary>
internal static class ScopedSpace
{
    /// <summary>The caller's named space; null outside of one.</summary>
    public static string? Name => SpaceScope.Current is { } space && space != SpaceScope.Default ? space : null;

    /// <summary>The incarnation of a space that the caller may use.</summary>
    /// <exception cref="InvalidOperationException">The space does not exist, or was replaced after the caller's work began.</exception>
    public static Incarnation IncarnationOf(string space, SpacePlan plan)
    {
        var planned = plan.Find(space);
        if (SpaceScope.WorkIn(space)?.Incarnation is { } required && (planned is null || !required.Allows(planned.Incarnation)))
        {
            throw new InvalidOperationException($"space '{space}' {Incarnation.Replaced}");
        }

        return planned?.Incarnation ?? throw NotRunning(space);
    }

    /// <summary>A saga step or a projection never gets this, because it runs at a replica of its space.</summary>
    public static InvalidOperationException NotRunning(string space) =>
        new($"space '{space}' does not run at this node: use IActorCluster, which reaches any");
}
