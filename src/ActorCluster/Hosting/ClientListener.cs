using ActorCluster.Access;
using ActorCluster.Events.Routes;
using ActorCluster.Grpc;
using ActorCluster.Hosting.Batching;
using ActorCluster.Oidc;
using ActorCluster.Routing;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Hosting;

/// <summary>
/// Serves a node's clients at the addresses that its settings call <c>client</c> (etcd's interface, and HTTP) and <c>http</c>.
/// </summary>
public sealed class ClientListener : IAsyncDisposable
{
    private static readonly TimeSpan CloseConnectionsWithin = TimeSpan.FromSeconds(1);

    private readonly WebApplication _web;

    private ClientListener(WebApplication web) => _web = web;

    /// <summary>Begins to listen.</summary>
    /// <param name="node">Answers the clients. It may still be starting: who asks before it serves waits for it.</param>
    /// <exception cref="IOException">An address is in use.</exception>
    /// <exception cref="System.Net.Sockets.SocketException">An address is none of this machine.</exception>
    public static async Task<ClientListener> StartAsync(ClusterNode node)
    {
        var pipeline = node.Pipeline;
        var web = Build(node, kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.RequestHeaderEncodingSelector = name => AuthorityEncoding.Of(name) ?? CloudEventBodies.EncodingOf(name);
            kestrel.Limits.MaxRequestBodySize = node.Served.MaxBodyBytes;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
            kestrel.Limits.Http2.MaxStreamsPerConnection = node.Settings.Requests.MaxStreams;
            kestrel.Limits.Http2.InitialConnectionWindowSize = 1024 * 1024;
            kestrel.Limits.Http2.InitialStreamWindowSize = 768 * 1024;
            if (node.Settings.Auth.Oidc is not null)
            {
                kestrel.Limits.MaxRequestHeadersTotalSize = ProviderTokens.MaxHeaderBytes;
                kestrel.Limits.Http2.MaxRequestHeaderFieldSize = ProviderTokens.MaxHeaderBytes;
            }

            new ClientPorts(kestrel, node.Settings, node.System.Log).ListenForHttp();
        });
        var target = new RequestTarget(node.Served, web.Lifetime.ApplicationStopping);
        var hosts = new HostGuard(node.Settings, node.Served.View.Auth);
        web.Run(context =>
        {
            if (hosts.Refuses(context.Request))
            {
                return HostGuard.RefuseAsync(context);
            }

            return CallExchange.Accepts(context.Request) && !target.IsStopping && pipeline.Ancestry.Admits(context)
                ? new CallExchange(context, pipeline, target).ServeAsync()
                : pipeline.AnswerAsync(context, target);
        });
        return await StartServerAsync(web);
    }

    /// <summary>Answers the requests that are under way, and ends.</summary>
    public async Task StopAsync()
    {
        using var patience = new CancellationTokenSource(CloseConnectionsWithin);
        await _web.StopAsync(patience.Token);
    }

    public ValueTask DisposeAsync() => _web.DisposeAsync();

    /// <summary>A server for another protocol, within the same budget of connections.</summary>
    internal static Task<ClientListener> StartForAsync(ClusterNode node, HostPort address, ConnectionDelegate serve) =>
        StartServerAsync(Build(node, kestrel => new ClientPorts(kestrel, node.Settings, node.System.Log).Listen(address, serve)));

    private static async Task<ClientListener> StartServerAsync(WebApplication web)
    {
        try
        {
            await web.StartAsync();
            return new ClientListener(web);
        }
        catch
        {
            await web.DisposeAsync();
            throw;
        }
    }

    private static WebApplication Build(ClusterNode node, Action<KestrelServerOptions> configure)
    {
        // The other builders watch the working directory for changed settings: every write of a journal in it would wake a thread.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime, OwnedLifetime>();
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = CloseConnectionsWithin);

        // By default each connection reads a megabyte ahead, before its request is given room.
        builder.Services.Configure<SocketTransportOptions>(options => options.MaxReadBufferSize = 2 * MemoryBudget.SmallBytes);
        builder.Services.AddSingleton<IConnectionListenerFactory>(services => new LimitedConnections(
            ActivatorUtilities.CreateInstance<SocketTransportFactory>(services),
            ConnectionBudget.OfProcess,
            node.Checkup.NoteRefusedClient));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(configure);
        return builder.Build();
    }

    /// <summary>Leaves the signals to the process. The default lifetime would catch them and end only the streams.</summary>
    internal sealed class OwnedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
