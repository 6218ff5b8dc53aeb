using System.Diagnostics;
using System.Net;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using Grpc.Core;

namespace ActorCluster.Workflows;

/// <summary>
/// Sends the SDK's calls by the client's rules: to one node as long as it answers, then to the next, and again only if that is safe. The
/// SDK itself reopens a stream that breaks after its response has begun. A worker's stream is broken when its node is cut off.
/// </summary>
internal sealed class FailoverHandler(ClusterCalls cluster) : HttpMessageHandler
{
    /// <summary>A node that has held a waiting call for this long was alive, so its failure begins a new series of attempts.</summary>
    private static readonly TimeSpan HeldLongAfter = TimeSpan.FromSeconds(1);

    private static readonly string[] Reads = ["Hello", "Get", "List", "Query", "Stream", "WaitFor"];

    /// <summary>The cluster accepts a completion token once, and a worker's report says the same when it is repeated.</summary>
    private static readonly string[] Fenced = ["Complete", "Abandon", "ReportWork"];

    private readonly NodeWatch _watch = new(cluster.WithoutLeaders());

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var path = request.RequestUri!.AbsolutePath;
        var method = path[(path.LastIndexOf('/') + 1)..];
        var body = await request.Content!.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
        var call = new ApiRequest(HttpMethod.Post, path, body)
        {
            BodyType = "application/grpc",
            Headers = [.. request.Headers.NonValidated.Select(header => (header.Key, header.Value.ToString()))],
        };
        var repetition = StartsWithAny(method, Reads) ? Repetition.Read
            : StartsWithAny(method, Fenced) ? Repetition.Idempotent
            : Repetition.OnlyIfNotDone;

        // A worker's calls stay at the node of its stream, because only that node is watched.
        var isOfWorker = StartsWithAny(method, Fenced) || StartsWithAny(method, "GetWorkItems", "StreamInstanceHistory");
        var calls = isOfWorker ? cluster.WithoutLeaders() : cluster;
        var attempts = new Attempts(calls, repetition) { Call = path, Waits = StartsWithAny(method, "WaitFor", "GetWorkItems") };
        try
        {
            return await attempts.RunAsync(WatchedAttemptAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (ActorClusterException failure)
        {
            throw new RpcException(new Status(StatusOf(failure), failure.Message, failure));
        }

        // A node that is cut off would hold a result until the leader has given its activity to another worker.
        async Task<HttpResponseMessage> WatchedAttemptAsync(NodeCalls node)
        {
            var cutOff = repetition == Repetition.OnlyIfNotDone ? CancellationToken.None : _watch.CutOffToken(node);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, cutOff);
            try
            {
                var response = await AttemptAsync(node, call, attempts, either.Token).ConfigureAwait(false);
                if (method == "GetWorkItems" && cluster.Count > 1)
                {
                    await WatchedStream.WrapAsync(response, _watch, node).ConfigureAwait(false);
                }

                return response;
            }
            catch (OperationCanceledException) when (cutOff.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                throw CallFailedException.Lost(WatchedStream.CutOffMessage(node));
            }
        }
    }

    private static async Task<HttpResponseMessage> AttemptAsync(
        NodeCalls node, ApiRequest call, Attempts attempts, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        try
        {
            var response = await node.StreamAsync(call, cancellation).ConfigureAwait(false);
            ThrowIfUnavailable(node, response);
            response.Version = HttpVersion.Version20; // The channel refuses any other, and an in-process response has none.
            return response;
        }
        catch (CallFailedException failure)
            when (attempts.Waits && !failure.IsUnreachable && Stopwatch.GetElapsedTime(began) > HeldLongAfter)
        {
            attempts.SpareOneRound();
            throw;
        }
    }

    /// <summary>A call that fails before its first message has its status in the headers. Any other status is for the SDK.</summary>
    private static void ThrowIfUnavailable(NodeCalls node, HttpResponseMessage response)
    {
        if (response.Headers.NonValidated.TryGetValues("grpc-status", out var status) && $"{status}" == $"{(int)StatusCode.Unavailable}")
        {
            using (response)
            {
                try
                {
                    node.ThrowUnlessOk(response);
                }
                catch (GrpcException failure)
                {
                    throw CallFailedException.Of(failure);
                }
            }
        }
    }

    private static bool StartsWithAny(string method, params string[] prefixes) =>
        prefixes.Any(prefix => method.StartsWith(prefix, StringComparison.Ordinal));

    private static StatusCode StatusOf(ActorClusterException failure) => failure.Code switch
    {
        ErrorCodes.Unavailable or ErrorCodes.OutcomeUnknown => StatusCode.Unavailable,
        ErrorCodes.Unauthenticated => StatusCode.Unauthenticated,
        ErrorCodes.PermissionDenied => StatusCode.PermissionDenied,
        ErrorCodes.TooLarge or ErrorCodes.TooManyRequests => StatusCode.ResourceExhausted,
        _ => StatusCode.Internal,
    };
}
