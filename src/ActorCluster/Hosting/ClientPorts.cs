using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using ActorCluster.Client.Tls;
using ActorCluster.Settings;
using ActorCluster.Tls;
using Akka.Event;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace ActorCluster.Hosting;

/// <summary>
/// The two addresses at which a node serves clients, with or without TLS. Without TLS, Kestrel speaks one version of HTTP at an address.
/// So the client address looks at the first bytes of a connection, and hands HTTP/1.1 to the server of the HTTP address.
/// </summary>
internal sealed class ClientPorts(KestrelServerOptions kestrel, NodeSettings settings, ILoggingAdapter log)
{
    private const int SecondsBeforeProbes = 60;
    private const int SecondsBetweenProbes = 10;
    private static readonly TimeSpan FirstBytesWithin = TimeSpan.FromMinutes(2);

    private readonly TlsHandshakes? _tls = settings.Tls.Clients?.Handshakes(problem => log.Warning("TLS for clients: {0}", problem));
    private readonly HandshakeWarnings _warnings = new(log);

    /// <summary>How every connection of HTTP/2 begins (RFC 9113, section 3.4).</summary>
    private static ReadOnlySpan<byte> Preface => "PRI"u8;

    public void ListenForHttp()
    {
        var http1 = new TaskCompletionSource<ConnectionDelegate>(TaskCreationOptions.RunContinuationsAsynchronously);

        // Clients that encrypt below their HTTP library, and proxies that end TLS, name another scheme than the connection has.
        kestrel.AllowAlternateSchemes = true;
        Listen(settings.Self.Client, HttpProtocols.Http2, [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11], server =>
        {
            var http2 = LingeringClose.Under(OrderlyClose.Under(server));
            return connection => ServeAsync(connection, http1.Task, http2);
        });
        Listen(settings.Self.Http, HttpProtocols.Http1, [SslApplicationProtocol.Http11], server =>
        {
            http1.SetResult(server);
            return server;
        });
    }

    /// <summary>Serves a protocol other than HTTP, with the same TLS settings.</summary>
    public void Listen(HostPort address, ConnectionDelegate serve) => Listen(address, HttpProtocols.Http1, [], _ => serve);

    /// <summary>A quiet watch writes nothing, so only TCP's probes end the connection of a client that has lost power.</summary>
    private static ConnectionDelegate ProbeWhenSilent(ConnectionDelegate next) => connection =>
    {
        var socket = connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, SecondsBeforeProbes);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, SecondsBetweenProbes);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        }
        catch (Exception gone) when (gone is ObjectDisposedException or SocketException)
        {
            // The client has closed the connection already, which the server finds out by its first read.
        }

        return next(connection);
    };

    private static async Task ServeAsync(ConnectionContext connection, Task<ConnectionDelegate> http1, ConnectionDelegate http2)
    {
        if (await IsHttp1Async(connection) is { } isHttp1)
        {
            await (isHttp1 ? await http1 : http2)(connection);
        }
    }

    /// <returns>Null if the client has gone or stays silent, or the node stops.</returns>
    private static async Task<bool?> IsHttp1Async(ConnectionContext connection)
    {
        var stopping = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        patience.CancelAfter(FirstBytesWithin);
        try
        {
            var bytes = (await connection.Transport.Input.ReadAtLeastAsync(Preface.Length, patience.Token)).Buffer;
            var first = bytes.Slice(0, Math.Min(bytes.Length, Preface.Length)).ToArray();
            connection.Transport.Input.AdvanceTo(bytes.Start);
            return first.Length < Preface.Length ? null : char.IsAsciiLetter((char)first[0]) && !Preface.SequenceEqual(first);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            return null;
        }
    }

    private void Listen(
        HostPort address, HttpProtocols version, List<SslApplicationProtocol> offered, Func<ConnectionDelegate, ConnectionDelegate> wrap) =>
        kestrel.Listen(PlaceOf(address), listen =>
        {
            listen.Protocols = version;
            listen.Use(ProbeWhenSilent);
            if (_tls is not null)
            {
                listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = call => new(OptionsOf(call.Connection, offered)) });
            }

            listen.Use(wrap);
        });

    private SslServerAuthenticationOptions OptionsOf(ConnectionContext client, List<SslApplicationProtocol> offered)
    {
        var options = _tls!.AsServer(settings.Tls.Clients!.Certificates, why => _warnings.Add("a client", why, client.RemoteEndPoint));
        options.ApplicationProtocols = offered;
        return options;
    }

    private IPEndPoint PlaceOf(HostPort address)
    {
        var place = settings.ListenHost is { } host ? new IPEndPoint(host, address.Port) : address.ToEndPoint();
        if (settings.ListenHost is null && IPAddress.IsLoopback(place.Address) && !IPAddress.TryParse(address.Host, out _)
            && !address.Host.EndsWith("localhost", StringComparison.OrdinalIgnoreCase))
        {
            log.Warning("{0} is {1} here, which other machines cannot reach: set actorcluster.listen-host", address, place);
        }

        return place;
    }
}
