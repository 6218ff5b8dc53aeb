using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Client.Hosting.Spaces;

/// <summary>Makes a host's client refuse calls outside a <see cref="SpaceScope"/>, so that a lost tenant reaches no other space.</summary>
internal sealed class ScopeRequirement : IHostedService
{
    /// <summary>A host constructs all its services before it starts the first, so their order does not matter.</summary>
    public ScopeRequirement(IServiceProvider services) => Impose(services);

    public static IServiceCollection AddTo(IServiceCollection services)
    {
        services.TryAddSingleton<ScopeRequirement>();
        return services.AddHostedService(host => host.GetRequiredService<ScopeRequirement>());
    }

    public static void Impose(IServiceProvider services)
    {
        if (HostCluster.In(services)?.Client is not { Calls.FollowsScope: true } cluster)
        {
            throw new InvalidOperationException("serving spaces needs the cluster of AddActorCluster() or AddActorClusterClient()");
        }

        if (services.GetService<HostedWorker>() is not null)
        {
            throw new InvalidOperationException("in a host that serves tenants, the workflow worker must name its spaces, "
                + "as in AddWorkflows(…).InSpaces(\"tenant-*\") or InSpaces(\"default\")");
        }

        cluster.Calls.Guard.IsRequired = true;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
