using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Hosting.Testing;

/// <summary>Hosts that a test owns. They read no settings, and ignore the signals of the process.</summary>
internal static class TestHosting
{
    public static HostApplicationBuilder CreateBuilder()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IHostLifetime, ClientListener.OwnedLifetime>();
        return builder;
    }

    /// <summary>Stops a host gracefully, and disposes of it.</summary>
    public static async Task StopAsync(IHost host)
    {
        await using (((IAsyncDisposable)host).ConfigureAwait(false))
        {
            await Task.Run(() => host.StopAsync()).ConfigureAwait(false);
        }
    }
}
