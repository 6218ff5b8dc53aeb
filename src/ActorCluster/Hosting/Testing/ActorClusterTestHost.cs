using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Testing;

/// <summary>An application's services with a real node that opens no port and keeps temporary data. Several can run side by side.</summary>
public sealed class ActorClusterTestHost : IAsyncDisposable
{
    /// <summary>The time that a restore takes. The memberships and leases of the backup's consumers and workers end meanwhile.</summary>
    private static readonly TimeSpan Outage = TimeSpan.FromMinutes(5);

    private readonly Action<IServiceCollection>? _configure;
    private readonly ConcurrentQueue<TestServiceInstance> _instances = [];
    private IHost _host = null!;
    private Lazy<Task> _stop = new(Task.CompletedTask);

    private ActorClusterTestHost(Action<IServiceCollection>? configure) => _configure = configure;

    /// <summary>The host's services.</summary>
    public IServiceProvider Services => _host.Services;

    /// <summary>The cluster, as the application's services get it.</summary>
    public IActorCluster Cluster => Services.GetRequiredService<IActorCluster>();

    /// <summary>Advances time, and waits for work that is due.</summary>
    public ClusterTestClock Clock => Services.GetRequiredService<ClusterTestClock>();

    /// <summary>Starts a host, and returns once its node serves and its consumers have joined their groups.</summary>
    /// <param name="configure">Registers the application's services. It may call <c>AddActorCluster</c> and <c>AddConsumer</c>.</param>
    /// <param name="startTime">The time at which the clock starts; null for now.</param>
    /// <param name="cancellationToken">Aborts the start.</param>
    public static async Task<ActorClusterTestHost> StartAsync(
        Action<IServiceCollection>? configure = null, DateTimeOffset? startTime = null, CancellationToken cancellationToken = default)
    {
        var host = new ActorClusterTestHost(configure);
        await host.OpenAsync(startTime, backup: null, instances: [], cancellationToken).ConfigureAwait(false);
        return host;
    }

    /// <summary>
    /// Starts an instance of a service in a container of its own. It shares the host's node, clock and faults. The call returns once the
    /// clock has settled, and throws what <see cref="ClusterTestClock.SettleAsync(CancellationToken)"/> throws.
    /// </summary>
    /// <param name="configure">Registers the service, with <c>AddActorClusterService</c>. It may call <c>AddActorClusterClient</c>.</param>
    /// <param name="cancellationToken">Aborts the start.</param>
    /// <exception cref="InvalidOperationException">The build is refused, as it would be in production.</exception>
    public async Task<TestServiceInstance> StartServiceAsync(
        Action<IServiceCollection> configure, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var instance = new TestServiceInstance(configure);
        await instance.StartAsync(Services, cancellationToken).ConfigureAwait(false);
        _instances.Enqueue(instance);
        await Clock.SettleAsync(cancellationToken).ConfigureAwait(false);
        return instance;
    }

    /// <summary>Stops the host and its services gracefully, and deletes its data.</summary>
    public ValueTask DisposeAsync() => new(_stop.Value);

    /// <summary>Replaces the services and the node with new ones that begin with a backup.</summary>
    internal async Task RestoreAsync(byte[] backup)
    {
        var time = Clock.Now + Outage;
        var running = _instances.Where(instance => instance.IsRunning).ToList();
        await _stop.Value;
        await OpenAsync(time, backup, running, CancellationToken.None);
    }

    private Task StopInstancesAsync() => Task.WhenAll(_instances.Select(instance => instance.StopAsync()));

    private async Task StopAsync(IHost host)
    {
        try
        {
            await StopInstancesAsync().ConfigureAwait(false);
        }
        finally
        {
            await TestHosting.StopAsync(host).ConfigureAwait(false);
        }
    }

    private async Task OpenAsync(
        DateTimeOffset? startTime, byte[]? backup, List<TestServiceInstance> instances, CancellationToken cancellation)
    {
        var builder = TestHosting.CreateBuilder();
        _configure?.Invoke(builder.Services);
        builder.Services.UseActorClusterTestNode(startTime);
        var host = builder.Build();
        _host = host;
        try
        {
            if (backup is not null)
            {
                await Services.GetRequiredService<TestSettings>().BeginWithAsync(backup).ConfigureAwait(false);
            }

            await Task.Run(() => host.StartAsync(cancellation), cancellation).ConfigureAwait(false);
            foreach (var instance in instances)
            {
                await instance.StartAsync(Services, cancellation).ConfigureAwait(false);
            }

            await Clock.SettleAsync(cancellation).ConfigureAwait(false);
            _stop = new(() => StopAsync(host));
        }
        catch
        {
            await StopInstancesAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ((IAsyncDisposable)host).DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
