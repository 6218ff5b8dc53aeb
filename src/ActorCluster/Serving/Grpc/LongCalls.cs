using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Routing;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Grpc;

/// <summary>
/// Runs calls that last as long as their clients like, and ends them with UNAVAILABLE when another node would serve better.
/// </summary>
internal static class LongCalls
{
    /// <summary>Whether the call has the metadata of etcd's <c>WithRequireLeader</c>.</summary>
    public static bool NeedsLeader(ServerCallContext context) => LeaderLoss.EndsCall(context.GetHttpContext().Request.Headers);

    /// <summary>Ends the call when its server or its replica stops, or a leader that it needs is lost.</summary>
    /// <param name="context">The call.</param>
    /// <param name="parts">They run side by side. When one fails the others are canceled, and all have ended before this returns.</param>
    public static Task RunAsync(ServerCallContext context, params Func<CancellationToken, Task>[] parts)
    {
        var http = context.GetHttpContext();
        AskedWait.Note(http);
        return RunAsync(UnaryCall.Over(http, RequestTarget.Of(http)) with { RequestAborted = context.CancellationToken }, parts);
    }

    /// <summary>The same for a direct method, which must declare <see cref="AccessRule.MayWait"/>.</summary>
    public static async Task RunAsync(UnaryCall call, params Func<CancellationToken, Task>[] parts)
    {
        var target = call.Target;
        using var ended = target.LinkToStop(call.RequestAborted);
        var guard = Task.WhenAll(
            call.Http is { } http ? RunPartAsync(token => target.Served.Gate.GuardStreamAsync(http, token)) : Task.CompletedTask,
            LeaderLoss.EndsCall(call.Headers) ? RunPartAsync(token => RequireLeaderAsync(target.Served.View, token)) : Task.CompletedTask);
        var work = Task.WhenAll(parts.Select(RunPartAsync));
        await Task.WhenAny(work);
        await ended.CancelAsync();
        await Task.WhenAny(guard);
        if (!work.IsCompletedSuccessfully && target.IsStopping)
        {
            throw new GrpcException(GrpcStatusCode.Unavailable, "etcdserver: server stopped");
        }

        await (guard.IsFaulted && !work.IsCompletedSuccessfully ? guard : work);

        async Task RunPartAsync(Func<CancellationToken, Task> part)
        {
            try
            {
                await part(ended.Token);
            }
            catch
            {
                await ended.CancelAsync();
                throw;
            }
        }
    }

    /// <summary>
    /// Reads a stream's next request; false also if the client has canceled the call. Some clients end every call that way, and an
    /// exception that passes through all layers costs more than the rest of a short call.
    /// </summary>
    public static async ValueTask<bool> MoveNextAsync<T>(
        IAsyncStreamReader<T> requests, ServerCallContext context, CancellationToken cancellationToken)
    {
        var body = context.GetHttpContext().Request.BodyReader;
        var arriving = body.ReadAsync(cancellationToken).AsTask();
        await ((Task)arriving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Kestrel may fail the read before it cancels the call's token.
        var isReset = arriving.Exception?.InnerException is IOException and not BadHttpRequestException;
        if (isReset || (!arriving.IsCompletedSuccessfully && context.CancellationToken.IsCancellationRequested))
        {
            context.Status = Status.DefaultCancelled;
            return false;
        }

        body.AdvanceTo((await arriving).Buffer.Start);
        return await requests.MoveNext(cancellationToken);
    }

    private static async Task RequireLeaderAsync(NodeView view, CancellationToken cancellationToken)
    {
        await LeaderLoss.WaitAsync(view, cancellationToken);
        throw GrpcException.NoLeader(detail: null);
    }
}
