using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Permissions;
using ActorCluster.Client.Hosting.Services;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting;

/// <summary>Declares the service that a host is an instance of.</summary>
public static class ActorClusterServiceDeclaration
{
    /// <summary>
    /// The name of the health check that is unhealthy while the instance starts or stops, and degraded while one of its handlers, its
    /// worker, a table or its outbox has a problem. It is also unhealthy until the cluster has accepted the instance's contract,
    /// permissions, consumers and worker. It has the tag <c>ready</c>.
    /// </summary>
    public const string HealthCheck = "actorcluster-service";

    /// <summary>
    /// Names the host's service. A host that runs handlers, workflows, schedules or tables does not start without this. The service owns
    /// its groups, workflows and activities: the host's start fails if another service owns one. Each instance reports how it does, and the
    /// cluster warns when none works.
    /// </summary>
    /// <param name="services">The host's services, which must also have <c>AddActorCluster</c> or <c>AddActorClusterClient</c>.</param>
    /// <param name="name">The same in all instances: up to 100 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="configure">Changes the service's settings.</param>
    /// <exception cref="ArgumentException">The name or a setting is invalid.</exception>
    /// <exception cref="InvalidOperationException">The host has a service already.</exception>
    public static IServiceCollection AddActorClusterService(
        this IServiceCollection services, string name, Action<ActorClusterServiceOptions>? configure = null)
    {
        ActorClusterServiceOptions.CheckName(name);
        if (services.Any(each => each.ServiceType == typeof(ServiceIdentity)))
        {
            throw new InvalidOperationException("AddActorClusterService was called twice: a host is an instance of one service");
        }

        var options = new ActorClusterServiceOptions();
        configure?.Invoke(options);
        options.Validate();
        services.AddSingleton(host => new ServiceIdentity(name, options.With(host.GetService<IConfiguration>())));
        services.AddSingleton(_ => new ServiceClaims(new(name, [.. options.Agreements])));
        ShutdownSequence.AddTo(services);
        ServiceFormat.AddTo(services);
        ServiceContract.AddTo(services);
        services.AddSingleton<IHostedWork, PermissionProof>();
        services.AddSingleton<InstanceReporter>().AddSingleton<ServiceInstance>();
        services.AddHostedService(provider => provider.GetRequiredService<ServiceInstance>());
        services.AddHealthChecks().AddCheck<ServiceInstance>(HealthCheck, tags: ["ready"]);
        return services;
    }
}
