using System.Net;
using System.Security.Authentication;
using ActorCluster.Hosting;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using ActorCluster.Spaces;
using Akka.Event;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Kafka;

/// <summary>Serves a node's topics to Kafka clients, at the address that its settings call <c>kafka</c>.</summary>
public sealed class KafkaListener : IAsyncDisposable
{
    private readonly Cluster _cluster;
    private ClientListener? _server;
    private long _warnedAtSecond;

    private KafkaListener(Cluster cluster) => _cluster = cluster;

    /// <summary>Begins to listen.</summary>
    /// <param name="node">Answers the clients. It may still be starting.</param>
    /// <exception cref="InvalidOperationException">The node's member has no <c>kafka</c> address.</exception>
    /// <exception cref="IOException">The address is in use.</exception>
    /// <exception cref="System.Net.Sockets.SocketException">The address is none of this machine.</exception>
    public static async Task<KafkaListener> StartAsync(ClusterNode node)
    {
        ArgumentNullException.ThrowIfNull(node);
        var address = node.Settings.Self.Kafka ?? throw new InvalidOperationException(
            $"set actorcluster.members.{node.Name}.kafka to the address for Kafka clients, such as \"127.0.0.1:9092\"");
        var listener = new KafkaListener(Cluster.Of(node.Replica));
        listener._server = await ClientListener.StartForAsync(node, address, listener.ServeAsync);
        node.Replica.Node.Spaces.Access.Offer(RelayProtocol.Kafka, SpaceConnections.ServeRelayedAsync);
        node.Replica.View.KafkaAddress = $"{node.Settings.Self.KafkaAdvertised}";
        node.System.Log.Info("{0} serves Kafka clients at {1}", node.Name, node.Settings.Self.KafkaAdvertised);
        return listener;
    }

    /// <summary>Answers the produce requests that are under way, and ends.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _server, null) is { } server)
        {
            _cluster.Replica.View.KafkaAddress = null;
            await server.StopAsync();
            await server.DisposeAsync();
        }
    }

    private async Task ServeAsync(ConnectionContext transport)
    {
        var stopping = transport.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(stopping, transport.ConnectionClosed);
        using var session = new Session(_cluster, $"/{(transport.RemoteEndPoint as IPEndPoint)?.Address}", transport.Abort, closed.Token);
        try
        {
            await new Connection(transport.Transport, transport.Abort, session).ServeAsync(stopping);
            if (session.OtherSpace is not null)
            {
                await SpaceConnections.ContinueAsync(session, transport.Transport, transport.Abort, stopping);
            }
        }
        catch (Exception cause) when (cause is OperationCanceledException or IOException)
        {
            _cluster.Replica.System.Log.Debug("Kafka client {0} has gone: {1}", transport.RemoteEndPoint, cause.Message);
        }
        catch (Exception cause) when (cause is FormatException or AuthenticationException or KafkaException or ReadUnavailableException)
        {
            // The protocol has no response for these, so the log is the only place for the cause. Clients reconnect in a loop.
            var second = Environment.TickCount64 / 1000;
            var level = Interlocked.Exchange(ref _warnedAtSecond, second) == second ? LogLevel.DebugLevel : LogLevel.WarningLevel;
            _cluster.Replica.System.Log.Log(level, null, "Kafka client {0} is disconnected: {1}", transport.RemoteEndPoint, cause.Message);
        }
        catch (Exception cause)
        {
            _cluster.Replica.System.Log.Error(cause, "Serving Kafka client {0} has failed", transport.RemoteEndPoint);
        }
    }
}
