using ActorCluster.Client;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Testing;

/// <summary>An application's services with a real node that opens no port and keeps temporary data. Several can run side by side.</summary>
public sealed class ActorClusterTestHost : IAsyncDisposable
{
    private readonly IHost _host;
    private readonly Lazy<Task> _stop;

    private ActorClusterTestHost(IHost host) => (_host, _stop) = (host, new(StopAsync));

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
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IHostLifetime, ClientListener.OwnedLifetime>();
        configure?.Invoke(builder.Services);
        builder.Services.UseActorClusterTestNode(startTime);
        var host = new ActorClusterTestHost(builder.Build());
        try
        {
            await Task.Run(() => host._host.StartAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
            await host.Clock.SettleAsync(cancellationToken).ConfigureAwait(false);
            return host;
        }
        catch
        {
            await ((IAsyncDisposable)host._host).DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Stops the host gracefully and deletes its data.</summary>
    public ValueTask DisposeAsync() => new(_stop.Value);

    private async Task StopAsync()
    {
        await using (((IAsyncDisposable)_host).ConfigureAwait(false))
        {
            await Task.Run(() => _host.StopAsync()).ConfigureAwait(false);
        }
    }
}
