using ActorCluster.Client.Wire;
using Google.Protobuf;

namespace ActorCluster.Hosting.InProcess;

/// <summary>The transport to a node that the first call starts, unless the host has done so before.</summary>
internal sealed class DeferredTransport(Func<ClusterNode> node) : HttpMessageHandler, IEmbeddedNode
{
    private readonly Lock _gate = new();
    private volatile Connection? _connection;
    private bool _isDisposed;

    public Task<IMessage?> CallAsync(string method, IMessage request, GrpcMetadata metadata, CancellationToken cancellation) =>
        (_connection ?? Connect()).Transport.CallAsync(method, request, metadata, cancellation);

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        (_connection ?? Connect()).Http.SendAsync(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        _connection?.Http.Dispose();
        base.Dispose(disposing);
    }

    private Connection Connect()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var started = node();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _connection ??= new(started.CreateTransport());
        }
    }

    private sealed record Connection(InProcessTransport Transport)
    {
        public HttpMessageInvoker Http { get; } = new(Transport);
    }
}
