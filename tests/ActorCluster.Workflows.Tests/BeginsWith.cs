using ActorCluster.Client.Hosting.Services;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>The number that a worker gives its new instances. Only a worker of release 0.11 could give another than today's.</summary>
public enum BeginsWith
{
    Defaults0 = 0,
    Defaults10 = 10,
    Today = 11,
}

internal static class EarlierServices
{
    /// <summary>Adds a service whose workflows begin as they could in release 0.11.</summary>
    public static IServiceCollection AddService(
        this IServiceCollection services, string name, BeginsWith defaults, Action<ActorClusterServiceOptions>? configure = null)
    {
        var identify = services.AddActorClusterService(name, configure).Single(each => each.ServiceType == typeof(ServiceIdentity))
            .ImplementationFactory!;
        return services.AddSingleton(host => (ServiceIdentity)identify(host) with { Defaults = new((int)defaults) });
    }
}
