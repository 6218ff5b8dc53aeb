using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorCluster.Client.Tls;
using ActorCluster.Tls;
using Akka.Event;

namespace ActorCluster.Remoting;

/// <summary>The TLS handshakes between nodes. One that fails closes its socket, is logged, and gives null.</summary>
internal sealed class PeerEncryption(PeerTls settings, TimeSpan timeout, ILoggingAdapter log)
{
    private const int UnansweredToWarn = 3;

    private readonly TlsHandshakes _handshakes = settings.Handshakes(problem => log.Warning("TLS between nodes: {0}", problem));
    private readonly ConcurrentDictionary<string, long> _unanswered = [];
    private readonly HandshakeWarnings _warnings = new(log);

    public Task<SslStream?> ConnectAsync(Socket socket, string host, CancellationToken stopping) => ShakeHandsAsync(
        socket, host, (tls, limit) => tls.AuthenticateAsClientAsync(_handshakes.AsClientOf(host), limit), stopping);

    public Task<SslStream?> AcceptAsync(Socket socket, string host, CancellationToken stopping) => ShakeHandsAsync(
        socket, host, (tls, limit) => tls.AuthenticateAsServerAsync(_handshakes.AsServer(ClientCertificates.Required), limit), stopping);

    /// <summary>
    /// Notes whether a dialled node has sent anything after the handshake. A server checks a certificate only after the client has finished
    /// its part, so a refused node sees nothing but connections that end.
    /// </summary>
    public void NoteAnswer(string peer, bool hasAnswered)
    {
        if (hasAnswered)
        {
            _unanswered.TryRemove(peer, out _);
        }
        else if (_unanswered.AddOrUpdate(peer, 1, (_, count) => count + 1) == UnansweredToWarn)
        {
            log.Warning("{0} ends each connection after the TLS handshake. It may refuse this node's certificate: its log says why", peer);
        }
    }

    private async Task<SslStream?> ShakeHandsAsync(
        Socket socket, string host, Func<SslStream, CancellationToken, Task> handshake, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(timeout);
        socket.NoDelay = true;
        var place = socket.RemoteEndPoint;
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            await handshake(tls, limit.Token);
            return tls;
        }
        catch (Exception cause) when (cause is AuthenticationException or IOException or OperationCanceledException)
        {
            await tls.DisposeAsync();
            if (!stopping.IsCancellationRequested)
            {
                var reason = cause switch
                {
                    OperationCanceledException => $"it has not answered within {timeout.TotalSeconds} s: it is busy, frozen or cut off",
                    IOException => "it has closed the connection, as a busy or stopping node may. "
                        + $"If this goes on, read its log, and compare actorcluster.tls.peers of both nodes: {cause.Message}",
                    _ => $"compare actorcluster.tls.peers of both nodes: {TlsHandshakes.ReasonOf(cause)}",
                };
                _warnings.Add(host, reason, place);
            }

            return null;
        }
    }
}
