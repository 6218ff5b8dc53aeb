using ActorCluster.Client.Wire;
using Grpc.Core;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Grpc;

/// <summary>
/// Runs calls that last as long as their clients like, and ends them with UNAVAILABLE when another node would serve better.
/// </summary>
internal sealed class LongCalls(Replica replica, IHostApplicationLifetime lifetime)
{
    /// <summary>Whether the call has the metadata of etcd's <c>WithRequireLeader</c>.</summary>
    public static bool NeedsLeader(ServerCallContext context) => LeaderLoss.EndsCall(context.GetHttpContext().Request);

    /// <summary>Ends the call when the node stops, or has lost a leader that the call needs.</summary>
    /// <param name="context">The call.</param>
    /// <param name="parts">They run side by side. When one fails the others are canceled, and all have ended before this returns.</param>
    public async Task RunAsync(ServerCallContext context, params Func<CancellationToken, Task>[] parts)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        var guard = Task.WhenAll(
            RunPartAsync(cancellationToken => replica.Gate.GuardStreamAsync(context.GetHttpContext(), cancellationToken)),
            NeedsLeader(context) ? RunPartAsync(RequireLeaderAsync) : Task.CompletedTask);
        var work = Task.WhenAll(parts.Select(RunPartAsync));
        await Task.WhenAny(work);
        await ended.CancelAsync();
        await Task.WhenAny(guard);
        if (!work.IsCompletedSuccessfully && lifetime.ApplicationStopping.IsCancellationRequested)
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

    private async Task RequireLeaderAsync(CancellationToken cancellationToken)
    {
        await LeaderLoss.WaitAsync(replica, cancellationToken);
        throw new GrpcException(GrpcStatusCode.Unavailable, GrpcException.NoLeaderText);
    }
}
