using System.Net.Sockets;

namespace ActorCluster.Remoting;

/// <summary>
/// The accepted connections that have sent no greeting yet, such as a port scanner's. Beyond the limit the oldest is closed. A node speaks
/// at once, so it still gets through.
/// </summary>
internal sealed class UngreetedSockets(int limit)
{
    private readonly Lock _gate = new();
    private readonly List<Socket> _sockets = [];

    public void Add(Socket socket)
    {
        Socket? oldest = null;
        lock (_gate)
        {
            _sockets.RemoveAll(earlier => earlier.SafeHandle.IsClosed);
            _sockets.Add(socket);
            if (_sockets.Count > limit)
            {
                oldest = _sockets[0];
                _sockets.RemoveAt(0);
            }
        }

        oldest?.Dispose();
    }

    public void Remove(Socket socket)
    {
        lock (_gate)
        {
            _sockets.Remove(socket);
        }
    }
}
