namespace ActorCluster.Hosting.InProcess;

/// <summary>Hands one client's requests to a node in this process. Disposing of it aborts that client's calls and streams.</summary>
internal sealed class InProcessTransport(InProcessServer server) : HttpMessageHandler
{
    private readonly CancellationTokenSource _closed = new();

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // A copy: the node may still read the body after a canceled caller has reused its buffer.
        var body = request.Content is { } content ? await content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false) : [];
        var call = server.Begin(request, body, _closed.Token);
        using var canceling = cancellationToken.Register(call.Abort);
        if (await call.Response.ConfigureAwait(false) is { } response)
        {
            return response;
        }

        cancellationToken.ThrowIfCancellationRequested();
        throw new HttpRequestException(HttpRequestError.ResponseEnded, "the call was aborted before its response began");
    }

    protected override void Dispose(bool disposing)
    {
        _closed.Cancel();
        base.Dispose(disposing);
    }
}
