using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Client.Wire.Routing;

/// <summary>
/// Refuses connections for a moment to an endpoint that has just let one time out. .NET opens one HTTP/2 connection at a time, and a
/// failure ends only one of the requests that wait for it: the hundredth request would wait for a hundred time-outs.
/// </summary>
internal sealed class SilentEndpoints
{
    private static readonly TimeSpan RefusedFor = TimeSpan.FromSeconds(1);

    /// <summary>The handler cancels the token at its time limit, which also covers the TLS handshake.</summary>
    private readonly ConcurrentDictionary<DnsEndPoint, (long Began, CancellationToken TimedOut)> _lastAttempts = [];

    /// <param name="handler">It has its <see cref="SocketsHttpHandler.ConnectCallback"/> already.</param>
    public static void Watch(SocketsHttpHandler handler)
    {
        var (connect, silent) = (handler.ConnectCallback!, new SilentEndpoints());
        handler.ConnectCallback = (context, cancellation) => silent.TryBegin(context.DnsEndPoint, handler.ConnectTimeout, cancellation)
            ? connect(context, cancellation)
            : throw new SocketException((int)SocketError.TimedOut);
    }

    private bool TryBegin(DnsEndPoint endpoint, TimeSpan limit, CancellationToken timedOut)
    {
        if (_lastAttempts.TryGetValue(endpoint, out var last) && last.TimedOut.IsCancellationRequested
            && Stopwatch.GetElapsedTime(last.Began) < limit + RefusedFor)
        {
            return false;
        }

        _lastAttempts[endpoint] = (Stopwatch.GetTimestamp(), timedOut);
        return true;
    }
}
