using System.Diagnostics;

namespace ActorCluster.Client.Wire;

/// <summary>How long a request waits for its answer: while the endpoint shows that it lives, and no longer than the user allows.</summary>
/// <param name="limit">What the user allows; null: any time.</param>
internal sealed class Patience(TimeSpan? limit)
{
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PingAnsweredWithin = TimeSpan.FromSeconds(7);

    /// <summary>What the user allows; null: any time.</summary>
    public TimeSpan? Limit => limit;

    /// <summary>Has connections ended that do not answer the pings of HTTP/2, which a node does however long a request takes it.</summary>
    public static SocketsHttpHandler Watch(SocketsHttpHandler handler)
    {
        handler.KeepAlivePingDelay = PingAfter;
        handler.KeepAlivePingTimeout = PingAnsweredWithin;
        handler.KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests;
        return handler;
    }

    public GrpcException TimedOut(string endpoint) => new(
        GrpcStatusCode.DeadlineExceeded,
        $"{endpoint}: no answer within {limit?.TotalSeconds} s; if this was a write, it may still be done");

    /// <summary>Waits for the answer to one request.</summary>
    /// <exception cref="GrpcException">There was none within the limit.</exception>
    /// <exception cref="HttpRequestException">The endpoint does not live, or the request has failed otherwise.</exception>
    public async Task<T> AwaitAsync<T>(string endpoint, Func<CancellationToken, Task<T>> request, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        using var patience = limit is null ? null : CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience?.CancelAfter(limit.GetValueOrDefault());
        try
        {
            return await request(patience?.Token ?? cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (patience is { IsCancellationRequested: true } && !cancellation.IsCancellationRequested)
        {
            throw TimedOut(endpoint);
        }
        catch (HttpRequestException e)
            when (e.HttpRequestError == HttpRequestError.HttpProtocolError && Stopwatch.GetElapsedTime(began) > PingAnsweredWithin)
        {
            // .NET calls a ping without an answer an error of the protocol.
            throw new HttpRequestException(HttpRequestError.Unknown, "it accepts connections and does not answer: no node, or one that stands still", null);
        }
    }
}
