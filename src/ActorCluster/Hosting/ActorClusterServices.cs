using ActorCluster.Breakers;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Checks;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActorCluster.Hosting;

/// <summary>Runs a node in a host: an ASP.NET Core application, a worker service.</summary>
public static class ActorClusterServices
{
    /// <summary>The name of the node's health check.</summary>
    public const string HealthCheck = ClusterHealthCheck.Name;

    /// <summary>
    /// Adds a node that starts and stops with the host. Without any settings it is a cluster of one. It logs to the host, and has a health
    /// check named <see cref="HealthCheck"/>. Services can have these injected: <see cref="Client.IActorCluster"/> and its parts,
    /// which call the node in-process with every permission, <see cref="ICircuitBreakers"/> and <see cref="ClusterNode"/>.
    /// </summary>
    /// <param name="services">The host's.</param>
    /// <param name="configure">Says where the settings are, and adds sagas and projections.</param>
    /// <exception cref="InvalidOperationException">The host has a node already.</exception>
    public static IServiceCollection AddActorCluster(this IServiceCollection services, Action<ActorClusterOptions>? configure = null)
    {
        if (services.Any(service => service.ServiceType == typeof(HostedNode)))
        {
            throw new InvalidOperationException("AddActorCluster was called twice: a host has one node");
        }

        var options = new ActorClusterOptions();
        configure?.Invoke(options);
        services.AddSingleton(options).AddSingleton(provider => new EmbeddedCluster(
            options.Json,
            cancellation => provider.GetRequiredService<HostedNode>().StartAsync(cancellation),
            () => provider.GetRequiredService<HostedNode>().Node.Settings.DataDirectory));
        services.AddSingleton(provider => provider.GetRequiredService<CheckedCluster>().Client is null
            ? new HostedNode(options, provider)
            : throw new NotSupportedException("a check starts no node, so its code can use only IActorCluster and the parts of that"));
        services.AddClusterApi(provider => provider.GetRequiredService<HostedNode>().CreateClient());
        NodeResolution.AddTo(services);
        Add(node => node);
        Add<ICircuitBreakers>(node => node.Breakers);
        services.AddHostedService<NodeService>();
        services.AddSingleton<MappedRoutes>().AddSingleton<IStartupFilter>(provider => provider.GetRequiredService<MappedRoutes>());
        services.AddHealthChecks().AddCheck<NodeHealthCheck>(HealthCheck, tags: ["ready"]);
        return services;

        void Add<T>(Func<ClusterNode, T> part)
            where T : class =>
            services.TryAddSingleton(provider => part(provider.GetRequiredService<HostedNode>().Resolve()));
    }

    /// <summary>
    /// Puts the node's HTTP interface under a path of the application's. Unless the cluster requires logins, add
    /// <c>RequireAuthorization()</c> or <c>AllowAnonymous()</c> to the result, or the host's start fails.
    /// </summary>
    /// <param name="routes">The application.</param>
    /// <param name="prefix">The path, like <c>/cluster</c>.</param>
    /// <exception cref="InvalidOperationException">The host has no node.</exception>
    public static IEndpointConventionBuilder MapActorCluster(this IEndpointRouteBuilder routes, string prefix = "/cluster")
    {
        var hosted = routes.ServiceProvider.GetService<HostedNode>()
            ?? throw new InvalidOperationException("MapActorCluster needs a node: call builder.Services.AddActorCluster() before builder.Build()");
        return routes.ServiceProvider.GetRequiredService<MappedRoutes>().Map(routes, prefix, hosted.Node);
    }
}
