namespace ActorCluster.Remoting;

/// <summary>
/// The accepted connections that have sent no greeting yet, such as a port scanner's. Beyond the limit the oldest is closed. A node speaks
/// at once, so it still gets through.
/// </summary>
internal sealed class UngreetedConnections<T>(int limit, Predicate<T> isClosed, Action<T> close)
    where T : class
{
    private readonly Lock _gate = new();
    private readonly List<T> _connections = [];

    public void Add(T connection)
    {
        T? oldest = null;
        lock (_gate)
        {
            _connections.RemoveAll(isClosed);
            _connections.Add(connection);
            if (_connections.Count > limit)
            {
                oldest = _connections[0];
                _connections.RemoveAt(0);
            }
        }

        if (oldest is not null)
        {
            close(oldest);
        }
    }

    public void Remove(T connection)
    {
        lock (_gate)
        {
            _connections.Remove(connection);
        }
    }
}
