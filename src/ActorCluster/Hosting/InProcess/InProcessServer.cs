using System.Runtime.CompilerServices;
using ActorCluster.Auth;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using Akka.Event;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.InProcess;

/// <summary>
/// Runs a node's <see cref="ClientPipeline"/> without a listener. It lives as long as the node, and so serves a host's services while
/// they start and stop.
/// </summary>
internal sealed class InProcessServer
{
    private static readonly ConditionalWeakTable<Replica, InProcessServer> Servers = [];
    private static readonly TimeSpan StreamsEndWithin = TimeSpan.FromSeconds(1);

    private readonly Replica _replica;
    private readonly CancellationTokenSource _stopped = new();
    private readonly Lazy<RequestDelegate> _pipeline;

    private InProcessServer(Replica replica)
    {
        (_replica, _pipeline) = (replica, new Lazy<RequestDelegate>(Build));
        Spaces.HttpRelay.Offer(replica);
    }

    public static InProcessServer Of(Replica replica) => Servers.GetValue(replica, static replica => new InProcessServer(replica));

    /// <summary>Begins to answer a request.</summary>
    /// <param name="request">Its method, URL and headers.</param>
    /// <param name="body">Its body.</param>
    /// <param name="closed">Aborts the call, like a closed connection.</param>
    /// <exception cref="CallFailedException">The node has stopped. It never comes back, so the call is not repeated.</exception>
    public InProcessCall Begin(HttpRequestMessage request, byte[] body, CancellationToken closed)
    {
        if (_replica.Scope.WhenStopped.IsCompleted)
        {
            var cause = _replica.Fault.Failure is { } failure ? $": {failure.What}" : "";
            throw new CallFailedException(ErrorCodes.Unavailable, $"the node '{_replica.Name}' in this process has stopped{cause}");
        }

        var call = new InProcessCall(new InProcessRequest(request, body, ClientPipeline.MaxBodyBytes(_replica)));
        OwnCaller.Mark(call.Context);

        // As over the network, the node must not run in the caller's synchronization context, ambient transaction or culture.
        ThreadPool.UnsafeQueueUserWorkItem(begun => _ = AnswerAsync(begun, closed), call, preferLocal: false);
        return call;
    }

    /// <summary>Answers a request that another server has accepted. It is aborted if this node stops.</summary>
    public async Task AnswerAsync(HttpContext context)
    {
        using var atStop = _stopped.Token.UnsafeRegister(static context => ((HttpContext)context!).Abort(), context);
        await _pipeline.Value(context);
    }

    public async Task AnswerAsync(InProcessCall call, CancellationToken closed)
    {
        using var atClose = closed.Register(call.Abort);
        using var atStop = _stopped.Token.Register(call.Abort);
        try
        {
            await _pipeline.Value(call.Context);
            await call.CompleteAsync();
        }
        catch (Exception cause)
        {
            if (!call.IsAborted)
            {
                _replica.System.Log.Error(cause, "{0} failed", call.Context.Request.Path);
            }

            call.Abort();
        }
        finally
        {
            await call.ReleaseAsync();
        }
    }

    private RequestDelegate Build()
    {
        var builder = ClientPipeline.CreateBuilder(_replica);
        builder.WebHost.UseKestrelCore(); // An application cannot be built without a server. This one is never started.
        var web = ClientPipeline.Build(builder, _replica);
        var pipeline = web.UseEndpoints(_ => { }).Build();
        _ = StopWithNodeAsync(web);
        return context =>
        {
            context.RequestServices = web.Services;
            return pipeline(context);
        };
    }

    private async Task StopWithNodeAsync(WebApplication web)
    {
        await _replica.Scope.WhenStopped;
        if (!_replica.IsDefault)
        {
            // The node goes on, so its clients should get a status after which they come back, and not a broken stream.
            web.Lifetime.StopApplication();
            await Task.Delay(StreamsEndWithin);
        }

        await _stopped.CancelAsync();
        await web.DisposeAsync();
    }
}
