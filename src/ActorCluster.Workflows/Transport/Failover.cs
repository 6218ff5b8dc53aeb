using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using Grpc.Core;

namespace ActorCluster.Workflows.Transport;

/// <summary>Repeats the SDK's calls by the client's rules: at another node, and only if that is safe. Thread-safe.</summary>
internal sealed class Failover(ClusterCalls cluster)
{
    /// <summary>A node that has held a waiting call for this long was alive, so its failure begins a new series of attempts.</summary>
    private static readonly TimeSpan HeldLongAfter = TimeSpan.FromSeconds(1);

    public NodeWatch Watch { get; } = new(cluster);

    /// <summary>Whether a node has sent this status, and another attempt would get the same.</summary>
    public static bool IsFinal(GrpcException status) => status.HttpStatus is null && status.Code switch
    {
        GrpcStatusCode.Unavailable or GrpcStatusCode.DeadlineExceeded => false,
        GrpcStatusCode.ResourceExhausted => status.ErrorCode != ErrorCodes.TooManyRequests,
        _ => true,
    };

    /// <exception cref="RpcException">No attempt has succeeded.</exception>
    public async Task<T> RunAsync<T>(SdkMethod method, Func<NodeCalls, CancellationToken, Task<T>> attempt, CancellationToken cancellation)
    {
        var calls = method.IsOfWorker ? Watch.WorkerCalls : cluster;
        var attempts = new Attempts(calls, method.Repetition) { Call = method.Path, Waits = method.Waits };
        try
        {
            // Asking for work only reads, but its activities would run.
            await (method.IsOfWorker ? cluster.Gate.PassAsync(cancellation) : Task.CompletedTask).ConfigureAwait(false);
            return await attempts.RunAsync(WatchedAttemptAsync, cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException failure)
        {
            throw new RpcException(new Status(StatusOf(failure), failure.Message, failure));
        }

        // A node that is cut off would hold a result until the leader has given its activity to another worker.
        async Task<T> WatchedAttemptAsync(NodeCalls node)
        {
            var began = Stopwatch.GetTimestamp();
            var cutOff = method.Repetition == Repetition.OnlyIfNotDone ? CancellationToken.None : Watch.CutOffToken(node);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, cutOff);
            try
            {
                return await attempt(node, either.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (cutOff.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                throw CallFailedException.Lost(WatchedStream.CutOffMessage(node));
            }
            catch (CallFailedException failure)
                when (method.Waits && !failure.IsUnreachable && Stopwatch.GetElapsedTime(began) > HeldLongAfter)
            {
                attempts.SpareOneRound();
                throw;
            }
        }
    }

    private static StatusCode StatusOf(ActorClusterException failure) => failure.Code switch
    {
        ErrorCodes.Unavailable or ErrorCodes.OutcomeUnknown => StatusCode.Unavailable,
        ErrorCodes.Unauthenticated => StatusCode.Unauthenticated,
        ErrorCodes.PermissionDenied => StatusCode.PermissionDenied,
        ErrorCodes.TooLarge or ErrorCodes.TooManyRequests => StatusCode.ResourceExhausted,
        _ => StatusCode.Internal,
    };
}
