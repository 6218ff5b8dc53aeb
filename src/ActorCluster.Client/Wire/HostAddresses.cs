using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Client.Wire;

/// <summary>
/// Looks host names up. While the name server does not answer, the last addresses of a name still count, so that its outage does not
/// become the cluster's. A name that the server denies has none: they may belong to another machine by now.
/// </summary>
internal sealed class HostAddresses(Func<string, Task<IPAddress[]>> lookUp)
{
    private static readonly TimeSpan KnownNameWithin = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, IPAddress[]> _last = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<string, Task<IPAddress[]>> _lookUps = new(StringComparer.OrdinalIgnoreCase);

    public static HostAddresses System { get; } = new(Dns.GetHostAddressesAsync);

    public bool IsKnown(string host) => _last.ContainsKey(host);

    /// <exception cref="SocketException">The name has no address.</exception>
    public async Task<IPAddress[]> OfAsync(string host, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return [address];
        }

        // A look-up that hangs holds a thread, so callers share it.
        var asked = _lookUps.AddOrUpdate(host, LookUpAsync, (_, running) => running.IsCompleted ? LookUpAsync(host) : running);
        if (!_last.TryGetValue(host, out var last))
        {
            return await asked.WaitAsync(cancellation).ConfigureAwait(false);
        }

        try
        {
            return await asked.WaitAsync(KnownNameWithin, cancellation).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is TimeoutException or SocketException { SocketErrorCode: SocketError.TryAgain })
        {
            return last;
        }
    }

    private async Task<IPAddress[]> LookUpAsync(string host)
    {
        try
        {
            return _last[host] = await lookUp(host).ConfigureAwait(false);
        }
        catch (SocketException cause) when (cause.SocketErrorCode == SocketError.TryAgain)
        {
            throw new SocketException((int)SocketError.TryAgain, $"no name server answers for {host}");
        }
        catch (SocketException)
        {
            _last.TryRemove(host, out _);
            throw;
        }
    }
}
