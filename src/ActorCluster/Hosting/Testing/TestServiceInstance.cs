using ActorCluster.Client;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Hosting;
using ActorCluster.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Testing;

/// <summary>An instance of a service with its own container, on the node and the clock of an <see cref="ActorClusterTestHost"/>.</summary>
public sealed class TestServiceInstance
{
    private readonly Action<IServiceCollection> _configure;
    private IHost _host = null!;
    private Lazy<Task> _stop = new(Task.CompletedTask);

    internal TestServiceInstance(Action<IServiceCollection> configure) => _configure = configure;

    /// <summary>The instance's container.</summary>
    public IServiceProvider Services => _host.Services;

    /// <summary>The cluster, as this instance gets it.</summary>
    public IActorCluster Cluster => Services.GetRequiredService<IActorCluster>();

    internal bool IsRunning => !_stop.IsValueCreated;

    /// <summary>Stops the instance gracefully. Its events and workflows wait for another instance, such as its next build.</summary>
    public Task StopAsync() => _stop.Value;

    /// <param name="testHost">The container that has the node.</param>
    /// <param name="cancellation">Aborts the start.</param>
    internal async Task StartAsync(IServiceProvider testHost, CancellationToken cancellation)
    {
        var builder = TestHosting.CreateBuilder();
        _configure(builder.Services);
        Connect(builder.Services, testHost);
        var host = builder.Build();
        try
        {
            await Task.Run(() => host.StartAsync(cancellation), cancellation).ConfigureAwait(false);
        }
        catch
        {
            await ((IAsyncDisposable)host).DisposeAsync().ConfigureAwait(false);
            throw;
        }

        var instances = testHost.GetRequiredService<ClusterTestClock>().Instances;
        instances.Add(host.Services);
        _host = host;
        _stop = new(() =>
        {
            instances.Remove(host.Services);
            return TestHosting.StopAsync(host);
        });
    }

    private static void Connect(IServiceCollection services, IServiceProvider testHost)
    {
        if (services.Any(service => service.ServiceType == typeof(HostedNode)))
        {
            throw new InvalidOperationException(
                "a test host has one node: call AddActorCluster in ActorClusterTestHost.StartAsync, and not in StartServiceAsync");
        }

        var node = testHost.GetRequiredService<ClusterNode>();
        services.AddClusterApi(provider => new(node.CreateCalls() with
        {
            Values = ValueSerializer.For(provider.GetService<ClientJson>()?.Options),
            FollowsScope = true,
        }));
        services.RemoveAll<TimeProvider>()
            .AddSingleton(testHost.GetRequiredService<TimeProvider>())
            .AddSingleton(testHost.GetRequiredService<ClusterTestClock>());
        if (testHost.GetService<FaultInjector>() is { } faults)
        {
            services.AddSingleton(faults);
        }
    }
}
