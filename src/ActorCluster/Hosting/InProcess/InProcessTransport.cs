using ActorCluster.Access;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Routing;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.InProcess;

/// <summary>
/// Hands one client's requests to the node's pipeline, without a listener. It works as long as the node runs, and so serves a host's
/// services while they start and stop. Disposing of it aborts that client's calls and streams.
/// </summary>
/// <param name="pipeline">Returns the pipeline, which the first request builds.</param>
/// <param name="replica">The default replica.</param>
internal sealed class InProcessTransport(Func<ClientPipeline> pipeline, ServedReplica replica, NodeFault fault, Task whenStopped)
    : HttpMessageHandler, IEmbeddedNode
{
    private readonly RequestTarget _target = new(replica, CancellationToken.None);
    private readonly CancellationTokenSource _closed = new();

    public async Task<IMessage?> CallAsync(string method, IMessage request, GrpcMetadata metadata, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (whenStopped.IsCompleted || _closed.IsCancellationRequested)
        {
            return null;
        }

        var aborted = new CancellationTokenSource();
        Action abort = () => aborted.CancelAsync().Observe("the abort of an in-process call");
        using var canceling = cancellation.Register(abort);
        using var atClose = _closed.Token.Register(abort);
        using var atStop = replica.Stopped.Register(abort);
        var call = new UnaryCall(_target, new HeaderDictionary(), new HeaderDictionary(), aborted.Token);
        foreach (var (name, value) in metadata.Request)
        {
            call.Headers.Append(name, value);
        }

        try
        {
            var response = await RunDetached(() => pipeline().CallAsync(method, request, call)).ConfigureAwait(false);
            metadata.Response = call.ResponseHeaders.ToDictionary(header => header.Key, header => header.Value.ToString());
            return response;
        }
        catch (Exception cause) when (cause is OperationCanceledException or GrpcException { Code: GrpcStatusCode.Cancelled })
        {
            cancellation.ThrowIfCancellationRequested();
            throw new GrpcException(GrpcStatusCode.Unavailable, $"the node '{replica.View.Name}' in this process has aborted the call");
        }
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

        var output = new ResponsePipe();
        var call = new InProcessCall(new InProcessRequest(request, body, _target.Served.MaxBodyBytes), output);
        OwnCaller.Mark(call.Context);

        // As over the network, the node must not run in the caller's synchronization context, ambient transaction or culture.
        ThreadPool.UnsafeQueueUserWorkItem(
            begun => begun.AnswerAsync(pipeline, _target, _closed.Token).Observe("an in-process request"), call, preferLocal: false);
        using var canceling = cancellationToken.Register(call.Abort);
        if (await output.Response.ConfigureAwait(false) is { } response)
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

    /// <summary>The node gets none of the caller's ambient state, and the caller does not continue on the node's stack.</summary>
    private static Task<IMessage?> RunDetached(Func<Task<IMessage?>> answer)
    {
        var ended = new TaskCompletionSource<IMessage?>(TaskCreationOptions.RunContinuationsAsynchronously);
        ThreadPool.UnsafeQueueUserWorkItem(_ => RunAsync().Observe("an in-process call"), state: null);
        return ended.Task;

        async Task RunAsync()
        {
            try
            {
                ended.SetResult(await answer());
            }
            catch (Exception cause)
            {
                ended.SetException(cause);
            }
        }
    }
}
