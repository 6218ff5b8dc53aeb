using ActorCluster.Access;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Batching;
using ActorCluster.Hosting.Batching;
using ActorCluster.Routing;

namespace ActorCluster.Hosting.InProcess;

/// <summary>
/// Hands one client's requests to the node's pipeline, without a listener. It works as long as the node runs, and so serves a host's
/// services while they start and stop. Disposing of it aborts that client's calls and streams.
/// </summary>
/// <param name="pipeline">Returns the pipeline, which the first request builds.</param>
/// <param name="replica">The default replica.</param>
internal sealed class InProcessTransport(Func<ClientPipeline> pipeline, ServedReplica replica, NodeFault fault, Task whenStopped)
    : HttpMessageHandler, ICallCarrier
{
    private readonly RequestTarget _target = new(replica, CancellationToken.None);
    private readonly CancellationTokenSource _closed = new();

    async Task<CallResponse?> ICallCarrier.SendAsync(CallRequest request, Patience patience, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (patience.Limit is not null || whenStopped.IsCompleted || _closed.IsCancellationRequested)
        {
            return null;
        }

        var pending = new PendingCall();
        var call = new CarriedCall(request, part =>
        {
            pending.Receive(part);
            return Task.CompletedTask;
        });
        ThreadPool.UnsafeQueueUserWorkItem(Run, call, preferLocal: false);
        var abort = call.Abort;
        using var canceling = cancellation.Register(abort);
        using var atClose = _closed.Token.Register(abort);
        using var atStop = replica.Stopped.Register(abort);
        if (await pending.Task.ConfigureAwait(false) is { Kind: ResponseKind.Complete } response)
        {
            return pending.Join(response);
        }

        cancellation.ThrowIfCancellationRequested();
        throw CallFailedException.Lost($"the node '{replica.View.Name}' in this process has aborted the call");
    }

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

    private void Run(CarriedCall call) => call.AnswerAsync(CallOrigin.Host, pipeline, _target).Observe("an in-process call");
}
