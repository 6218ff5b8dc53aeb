using ActorCluster.Client;
using ActorCluster.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Hosting;

/// <summary>Options of a host that serves tenants.</summary>
public static class ActorClusterSpaceServices
{
    /// <summary>
    /// Makes a missing tenant an error. Once the host starts, its <see cref="IActorCluster"/> throws an
    /// <see cref="InvalidOperationException"/> for a call outside a <see cref="SpaceScope"/>, instead of using the default space.
    /// Administration, <see cref="IActorCluster.InSpace"/> and the default space's own handlers need no scope.
    /// </summary>
    public static IServiceCollection RequireSpaceScope(this IServiceCollection services) => services.AddHostedService<Requirement>();

    private sealed class Requirement : IHostedService
    {
        /// <summary>A host constructs all its services before it starts the first, so their order does not matter.</summary>
        public Requirement(IServiceProvider services)
        {
            if (HostCluster.In(services)?.Client is not { Calls.FollowsScope: true } cluster)
            {
                throw new InvalidOperationException("RequireSpaceScope needs the cluster of AddActorCluster() or AddActorClusterClient()");
            }

            if (services.GetService<HostedWorker>() is not null)
            {
                throw new InvalidOperationException(
                    "with RequireSpaceScope, the workflow worker must name its spaces, as in AddWorkflows(…).InSpaces(\"tenant-*\")");
            }

            cluster.Calls.Guard.IsRequired = true;
        }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
