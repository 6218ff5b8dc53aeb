using System.Net;
using ActorCluster.Client.Wire;

namespace ActorCluster.Workflows.Transport;

/// <summary>
/// Sends the requests of a gRPC channel with <see cref="Failover"/>. The SDK itself reopens a stream that breaks after its response has
/// begun. A worker's stream opens at its space's leader, and is broken when its node is cut off.
/// </summary>
internal sealed class FailoverHandler(Failover failover) : HttpMessageHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var method = new SdkMethod(request.RequestUri!.AbsolutePath);
        var body = await request.Content!.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
        var call = new ApiRequest(HttpMethod.Post, method.Path, body)
        {
            BodyType = "application/grpc",
            Headers = [.. request.Headers.NonValidated.Select(header => (header.Key, header.Value.ToString()))],
        };
        var isWatched = method.IsWorkStream && failover.Watch.WorkerCalls.Count > 1;
        if (isWatched)
        {
            await failover.Watch.MoveToLeaderAsync(cancellationToken).ConfigureAwait(false);
        }

        return await failover.RunAsync(method, AttemptAsync, cancellationToken).ConfigureAwait(false);

        async Task<HttpResponseMessage> AttemptAsync(NodeCalls node, CancellationToken cancellation)
        {
            var response = await node.StreamAsync(call, cancellation).ConfigureAwait(false);
            ThrowIfTransient(node, response);
            response.Version = HttpVersion.Version20; // The channel refuses any other, and an in-process response has none.
            if (isWatched)
            {
                await WatchedStream.WrapAsync(response, failover.Watch, node).ConfigureAwait(false);
            }

            return response;
        }
    }

    /// <summary>A call that fails before its first message has its status in the headers. A final status is for the SDK.</summary>
    private static void ThrowIfTransient(NodeCalls node, HttpResponseMessage response)
    {
        if (!response.Headers.NonValidated.Contains("grpc-status"))
        {
            return;
        }

        try
        {
            node.ThrowUnlessOk(response);
        }
        catch (GrpcException failure)
        {
            if (!Failover.IsFinal(failure))
            {
                response.Dispose();
                throw CallFailedException.Of(failure);
            }
        }
    }
}
