using ActorCluster.Access;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Routing;

namespace ActorCluster.Hosting.InProcess;

/// <summary>
/// Hands one client's requests to the node's pipeline, without a listener. It works as long as the node runs, and so serves a host's
/// services while they start and stop. Disposing of it aborts that client's calls and streams.
/// </summary>
/// <param name="pipeline">Returns the pipeline, which the first request builds.</param>
/// <param name="replica">The default replica.</param>
internal sealed class InProcessTransport(Func<ClientPipeline> pipeline, ServedReplica replica, NodeFault fault, Task whenStopped)
    : HttpMessageHandler
{
    private readonly RequestTarget _target = new(replica, CancellationToken.None);
    private readonly CancellationTokenSource _closed = new();

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // A copy: the node may still read the body after a canceled caller has reused its buffer.
        var body = request.Content is { } content ? await content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false) : [];
        if (whenStopped.IsCompleted)
        {
            // The node never comes back, so this exception is one after which the call is not repeated.
            var cause = fault.Failure is { } failure ? $": {failure.What}" : "";
            throw new CallFailedException(ErrorCodes.Unavailable, $"the node '{replica.View.Name}' in this process has stopped{cause}");
        }

        var call = new InProcessCall(new InProcessRequest(request, body, _target.Served.MaxBodyBytes));
        OwnCaller.Mark(call.Context);

        // As over the network, the node must not run in the caller's synchronization context, ambient transaction or culture.
        ThreadPool.UnsafeQueueUserWorkItem(
            begun => begun.AnswerAsync(pipeline, _target, _closed.Token).Observe("an in-process request"), call, preferLocal: false);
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
