using System.Net;
using System.Security.Authentication;
using ActorCluster.Access;
using ActorCluster.Hosting;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using ActorCluster.Members;
using ActorCluster.Spaces.Transport;
using Akka.Event;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Kafka;

/// <summary>Serves a node's topics to Kafka clients, at the address that its settings call <c>kafka</c>.</summary>
internal sealed class KafkaListener : IAsyncDisposable
{
    private readonly SpaceBroker _broker;
    private readonly SpaceConnections _spaces;
    private readonly RelayServer _relays;
    private readonly KafkaAddress _advertised;
    private readonly ILoggingAdapter _log;
    private ClientListener? _server;
    private long _warnedAtSecond;

    internal KafkaListener(SpaceBroker broker, SpaceConnections spaces, RelayServer relays, KafkaAddress advertised, ILoggingAdapter log)
    {
        _broker = broker;
        _spaces = spaces;
        _relays = relays;
        _advertised = advertised;
        _log = log;
    }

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
        var listener = KafkaDeclaration.ListenerOf(node);
        listener._server = await ClientListener.StartForAsync(node, address, listener.ServeAsync);
        listener._relays.Offer(RelayProtocol.Kafka, listener._spaces.ServeRelayedAsync);
        listener._advertised.Current = $"{node.Settings.Self.KafkaAdvertised}";
        node.System.Log.Info("{0} serves Kafka clients at {1}", node.Name, node.Settings.Self.KafkaAdvertised);
        return listener;
    }

    /// <summary>Answers the produce requests that are under way, and ends.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _server, null) is { } server)
        {
            _advertised.Current = null;
            await server.StopAsync();
            await server.DisposeAsync();
        }
    }

    private async Task ServeAsync(ConnectionContext transport)
    {
        var stopping = transport.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(stopping, transport.ConnectionClosed);
        var certificate = transport.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;
        var client = new ClientLink($"/{(transport.RemoteEndPoint as IPEndPoint)?.Address}", transport.Abort, closed.Token)
        {
            CertifiedName = Logins.NameIn(certificate),
        };
        using var session = _broker.NewSession(client);
        try
        {
            await _broker.NewConnection(session, transport.Transport).ServeAsync(stopping);
            if (session is { OtherSpace: not null, Refusal: null })
            {
                await _spaces.ContinueAsync(session, transport.Transport, stopping);
            }
        }
        catch (Exception cause) when (cause is OperationCanceledException or IOException)
        {
            _log.Debug("Kafka client {0} has gone: {1}", transport.RemoteEndPoint, cause.Message);
        }
        catch (Exception cause) when (cause is FormatException or AuthenticationException or KafkaException or ReadUnavailableException)
        {
            // The protocol has no response for these, so the log is the only place for the cause. Clients reconnect in a loop.
            var second = Environment.TickCount64 / 1000;
            var level = Interlocked.Exchange(ref _warnedAtSecond, second) == second ? LogLevel.DebugLevel : LogLevel.WarningLevel;
            _log.Log(level, null, "Kafka client {0} is disconnected: {1}", transport.RemoteEndPoint, cause.Message);
        }
        catch (Exception cause)
        {
            _log.Error(cause, "Serving Kafka client {0} has failed", transport.RemoteEndPoint);
        }
    }
}
