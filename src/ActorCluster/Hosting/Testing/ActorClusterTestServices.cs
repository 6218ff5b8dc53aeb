using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Hosting;
using ActorCluster.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActorCluster.Testing;

/// <summary>Puts a test node into a host that the application or <c>WebApplicationFactory</c> builds.</summary>
public static class ActorClusterTestServices
{
    /// <summary>
    /// Replaces the application's cluster, embedded or remote, with one node that opens no port and whose data are deleted with the host.
    /// Also replaces <see cref="TimeProvider"/>, and adds <see cref="ClusterTestClock"/>. Call it after the application's registrations. A
    /// host that needs a service's name and has none is called <c>test</c>. In a test that <see cref="FaultMode"/> runs, the node injects
    /// that run's faults.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="startTime">The time at which the clock starts; null for now.</param>
    public static IServiceCollection UseActorClusterTestNode(this IServiceCollection services, DateTimeOffset? startTime = null)
    {
        var start = startTime ?? DateTimeOffset.UtcNow;
        ArgumentOutOfRangeException.ThrowIfLessThan(start, DateTimeOffset.UnixEpoch, nameof(startTime));
        if (!services.Any(service => service.ServiceType == typeof(HostedNode)))
        {
            services.AddActorCluster();
        }
        else if (services.Any(service => service.ServiceType == typeof(ClientJson)))
        {
            services.AddClusterApi(provider => provider.GetRequiredService<ClusterNode>().CreateClient());
        }

        var hasWork = services.Any(service => service.ServiceType == typeof(IHostedWork));
        if (hasWork && !services.Any(service => service.ServiceType == typeof(ServiceIdentity)))
        {
            services.AddActorClusterService("test");
        }

        StopOrder.AllowLateWork(services);
        var time = new TestTime(start);
        var faults = FaultMode.Attach();
        if (faults is not null)
        {
            services.AddSingleton(faults);
        }

        var setup = new TimeSetup(time) { Skipping = time, Faults = faults };
        return services.RemoveAll<TimeProvider>()
            .AddSingleton<TimeProvider>(time)
            .AddSingleton<TestSettings>()
            .AddSingleton(provider => new NodeOverrides(
                provider.GetRequiredService<TestSettings>().Confine, setup, provider.GetService<ClientJson>()?.Options))
            .AddSingleton(provider => new ClusterTestClock(time, provider));
    }
}
