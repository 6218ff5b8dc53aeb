using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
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

    /// <summary>All that is served by routing.</summary>
    internal IEnumerable<Endpoint> Routes => ((IEndpointRouteBuilder)_web).DataSources.SelectMany(source => source.Endpoints);

    /// <summary>Begins to listen.</summary>
    /// <param name="node">Answers the clients. It may still be starting: who asks before it serves waits for it.</param>
    /// <exception cref="IOException">An address is in use.</exception>
    /// <exception cref="System.Net.Sockets.SocketException">An address is none of this machine.</exception>
    public static async Task<ClientListener> StartAsync(ClusterNode node)
    {
        var web = Build(node, node.Settings);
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

    /// <summary>Answers the requests that are under way, and ends.</summary>
    public async Task StopAsync()
    {
        using var patience = new CancellationTokenSource(CloseConnectionsWithin);
        await _web.StopAsync(patience.Token);
    }

    public ValueTask DisposeAsync() => _web.DisposeAsync();

    /// <summary>A server for another protocol, within the same budget of connections.</summary>
    internal static WebApplication BuildFor(ClusterNode node, HostPort address, ConnectionDelegate serve)
    {
        var builder = ClientPipeline.CreateBareBuilder();
        Limit(builder, node);
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => ClientPorts.Listen(kestrel, address, node.Settings, node.System.Log, serve));
        return builder.Build();
    }

    private static void Limit(WebApplicationBuilder builder, ClusterNode node)
    {
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = CloseConnectionsWithin);

        // By default each connection reads a megabyte ahead, before its request is given room.
        builder.Services.Configure<SocketTransportOptions>(options => options.MaxReadBufferSize = 2 * MemoryBudget.SmallBytes);
        builder.Services.AddSingleton<IConnectionListenerFactory>(services => new LimitedConnections(
            ActivatorUtilities.CreateInstance<SocketTransportFactory>(services),
            ConnectionBudget.OfProcess,
            node.Replica.Node.Checkup.NoteRefusedClient));
    }

    private static WebApplication Build(ClusterNode node, NodeSettings settings)
    {
        var builder = ClientPipeline.CreateBuilder(node.Replica);
        Limit(builder, node);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.RequestHeaderEncodingSelector = name => AuthorityEncoding.Of(name) ?? CloudEventBodies.EncodingOf(name);
            kestrel.Limits.MaxRequestBodySize = ClientPipeline.MaxBodyBytes(node.Replica);
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
            kestrel.Limits.Http2.MaxStreamsPerConnection = 100_000;
            kestrel.Limits.Http2.InitialConnectionWindowSize = 1024 * 1024;
            kestrel.Limits.Http2.InitialStreamWindowSize = 768 * 1024;
            ClientPorts.Listen(kestrel, settings, node.System.Log);
        });
        return ClientPipeline.Build(builder, node.Replica);
    }
}
