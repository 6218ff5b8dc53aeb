using System.Runtime.CompilerServices;

namespace ActorCluster.Client.Wire;

/// <summary>Closes the connections of a handler. Disposing the handler leaves those open that still carry a request.</summary>
internal sealed class OpenConnections : IDisposable
{
    // Weak, because the handler does not say when it has closed one.
    private readonly ConditionalWeakTable<Stream, object?> _streams = [];
    private volatile bool _isDisposed;

    public OpenConnections(SocketsHttpHandler handler) => handler.PlaintextStreamFilter = (context, _) =>
    {
        _streams.Add(context.PlaintextStream, null);
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        return ValueTask.FromResult(context.PlaintextStream);
    };

    public void Dispose()
    {
        _isDisposed = true;
        foreach (var (stream, _) in _streams)
        {
            stream.Dispose();
        }
    }
}
