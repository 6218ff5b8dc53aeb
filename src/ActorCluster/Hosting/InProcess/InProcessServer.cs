using ActorCluster.Auth;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Http.Routing;
using Akka.Event;

namespace ActorCluster.Hosting.InProcess;

/// <summary>
/// Hands requests for one replica to the node's pipeline, without a listener. It works as long as the replica runs, and so serves a
/// host's services while they start and stop.
/// </summary>
/// <param name="pipeline">Returns the pipeline, which the first request builds.</param>
/// <param name="replica">The default replica, or the one to which another node has relayed the requests.</param>
internal sealed class InProcessServer(Func<ClientPipeline> pipeline, Replica replica)
{
    private readonly RequestTarget _target = new(replica, CancellationToken.None);

    /// <summary>Begins to answer a request.</summary>
    /// <param name="request">Its method, URL and headers.</param>
    /// <param name="body">Its body.</param>
    /// <param name="closed">Aborts the call, like a closed connection.</param>
    /// <exception cref="CallFailedException">The node has stopped. It never comes back, so the call is not repeated.</exception>
    public InProcessCall Begin(HttpRequestMessage request, byte[] body, CancellationToken closed)
    {
        if (replica.Scope.WhenStopped.IsCompleted)
        {
            var cause = replica.Fault.Failure is { } failure ? $": {failure.What}" : "";
            throw new CallFailedException(ErrorCodes.Unavailable, $"the node '{replica.Name}' in this process has stopped{cause}");
        }

        var call = new InProcessCall(new InProcessRequest(request, body, _target.Served.MaxBodyBytes));
        OwnCaller.Mark(call.Context);

        // As over the network, the node must not run in the caller's synchronization context, ambient transaction or culture.
        ThreadPool.UnsafeQueueUserWorkItem(begun => AnswerAsync(begun, closed).Observe("an in-process request"), call, preferLocal: false);
        return call;
    }

    public async Task AnswerAsync(InProcessCall call, CancellationToken closed)
    {
        using var atClose = closed.Register(call.Abort);
        using var atStop = _target.Served.Stopped.Register(call.Abort);
        try
        {
            await pipeline().AnswerAsync(call.Context, _target);
            await call.CompleteAsync();
        }
        catch (Exception cause)
        {
            if (!call.IsAborted)
            {
                replica.System.Log.Error(cause, "{0} failed", call.Context.Request.Path);
            }

            call.Abort();
        }
        finally
        {
            await call.ReleaseAsync();
        }
    }
}
