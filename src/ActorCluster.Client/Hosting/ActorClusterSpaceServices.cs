using ActorCluster.Client;
using ActorCluster.Client.Hosting.Spaces;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting;

/// <summary>Options of a host that serves tenants.</summary>
public static class ActorClusterSpaceServices
{
    /// <summary>
    /// Makes a missing tenant an error. Once the host starts, its <see cref="IActorCluster"/> throws an
    /// <see cref="InvalidOperationException"/> for a call outside a <see cref="SpaceScope"/>, instead of using the default space.
    /// Administration, <see cref="IActorCluster.InSpace"/> and the default space's own handlers need no scope. A host whose
    /// registrations serve a pattern of spaces has this rule without the call.
    /// </summary>
    public static IServiceCollection RequireSpaceScope(this IServiceCollection services) => ScopeRequirement.AddTo(services);
}
