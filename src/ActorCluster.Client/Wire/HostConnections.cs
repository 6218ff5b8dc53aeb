using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Client.Wire;

/// <summary>
/// Connects a client to a host. A name's first look-up comes before the handler's time for connecting, because one dead name server
/// already costs five seconds.
/// </summary>
internal sealed class HostConnections(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private static readonly TimeSpan LookUpWithin = TimeSpan.FromSeconds(8);

    /// <summary>After this time the next address is tried too (RFC 8305).</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    public static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var addresses = await HostAddresses.System.OfAsync(context.DnsEndPoint.Host, cancellation).ConfigureAwait(false);
        return StreamOf(await FirstAsync(addresses, context.DnsEndPoint.Port, cancellation).ConfigureAwait(false));
    }

    /// <summary>
    /// Reads the socket's peer, which the socket then caches. If the connection was just reset, the read fails here, as a failed
    /// connection. In the handler of .NET the same read would throw a bare <see cref="SocketException"/> at the caller.
    /// </summary>
    public static NetworkStream StreamOf(Socket socket)
    {
        try
        {
            _ = socket.RemoteEndPoint;
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>A connection to the address that answers first.</summary>
    public static async Task<Socket> FirstAsync(IPAddress[] addresses, int port, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var first = new TaskCompletionSource<Socket>(TaskCreationOptions.RunContinuationsAsynchronously);
        List<Task> attempts = [];
        foreach (var address in addresses.TakeWhile(_ => !first.Task.IsCompleted))
        {
            attempts.Add(TryAsync(new IPEndPoint(address, port), first, ended.Token));
            await Task.WhenAny(first.Task, attempts[^1], Task.Delay(HeadStart, ended.Token)).ConfigureAwait(false);
        }

        var all = Task.WhenAll(attempts);
        await Task.WhenAny(first.Task, all).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await all.ConfigureAwait(first.Task.IsCompleted ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
        return first.Task.IsCompleted ? await first.Task.ConfigureAwait(false) : throw new SocketException((int)SocketError.NoData);
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        request.RequestUri is { HostNameType: UriHostNameType.Dns, IdnHost: var host } && !HostAddresses.System.IsKnown(host)
            ? LookUpFirstAsync(host, request, cancellationToken)
            : base.SendAsync(request, cancellationToken);

    private static async Task TryAsync(IPEndPoint place, TaskCompletionSource<Socket> first, CancellationToken cancellation)
    {
        var socket = new Socket(place.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        var isFirst = false;
        try
        {
            await socket.ConnectAsync(place, cancellation).ConfigureAwait(false);
            isFirst = first.TrySetResult(socket);
        }
        finally
        {
            if (!isFirst)
            {
                socket.Dispose();
            }
        }
    }

    private async Task<HttpResponseMessage> LookUpFirstAsync(string host, HttpRequestMessage request, CancellationToken cancellation)
    {
        try
        {
            await HostAddresses.System.OfAsync(host, cancellation).WaitAsync(LookUpWithin, cancellation).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is SocketException or TimeoutException)
        {
            var reason = cause is TimeoutException ? $"no name server answers within {LookUpWithin.TotalSeconds} s" : cause.Message;
            throw new HttpRequestException(HttpRequestError.NameResolutionError, reason);
        }

        return await base.SendAsync(request, cancellation).ConfigureAwait(false);
    }
}
