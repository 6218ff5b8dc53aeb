using System.Net;
using Microsoft.AspNetCore.Connections;

namespace ActorCluster.Hosting;

/// <summary>
/// Closes a connection beyond the limit before it accepts the next one. Kestrel's own limit closes it later, so a burst of connections
/// could still use up the process's files. The last connections are kept for the HTTP port, which liveness probes use.
/// </summary>
internal sealed class LimitedConnections(IConnectionListenerFactory sockets, long limit, int httpPort, Action onRefusal)
    : IConnectionListenerFactory
{
    private long _open;

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken), this);

    private bool TryAdmit(ConnectionContext connection)
    {
        var kept = (connection.LocalEndPoint as IPEndPoint)?.Port == httpPort ? 0 : Math.Min(limit / 8, 32);
        if (Interlocked.Increment(ref _open) > limit - kept)
        {
            Interlocked.Decrement(ref _open);
            onRefusal();
            return false;
        }

        connection.ConnectionClosed.UnsafeRegister(_ => Interlocked.Decrement(ref _open), null);
        return true;
    }

    private sealed class Listener(IConnectionListener inner, LimitedConnections connections) : IConnectionListener
    {
        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await inner.AcceptAsync(cancellationToken) is { } connection)
            {
                if (connections.TryAdmit(connection))
                {
                    return connection;
                }

                connection.Abort();
                await connection.DisposeAsync();
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
