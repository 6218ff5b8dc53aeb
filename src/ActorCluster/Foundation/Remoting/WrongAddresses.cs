using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;

namespace ActorCluster.Remoting;

/// <summary>
/// Remembers where a peer's name has led to another member, so that it is not dialled there again. That member takes each such connection
/// for a replacement of the good one from this node, and loses both.
/// </summary>
/// <param name="clock">Ages what is remembered.</param>
/// <param name="isConnectedTo">Whether a connection that this node has dialled to a place is open.</param>
internal sealed class WrongAddresses(ITimeProvider clock, Func<IPEndPoint, bool> isConnectedTo)
{
    /// <summary>Long enough to restore the good connection.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(10);

    /// <summary>While the good connection lasts. There is a limit, because a proxy can lead to several members.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<(Address Peer, IPAddress Address), TimeSpan> _noted = new();
    private readonly ConcurrentDictionary<(Address Peer, IPAddress Address), TimeSpan> _tlsFailedAt = new();

    public void Note(Address peer, IPAddress address) => _noted[(peer, address)] = clock.HighResMonotonicClock;

    /// <summary>TLS fails at a stale address, but also at the right one with a bad certificate. So the address is tried last.</summary>
    public void NoteFailedTls(Address peer, IPAddress address) => _tlsFailedAt[(peer, address)] = clock.HighResMonotonicClock;

    /// <summary>Those of a peer's addresses that are worth dialling, the best first.</summary>
    /// <exception cref="SocketException">All of them lead to other members.</exception>
    public IPAddress[] Without(Address peer, IPAddress[] addresses)
    {
        var left = Array.FindAll(addresses, address => !IsWrong(peer, address));
        return left.Length > 0 || addresses.Length == 0
            ? [.. left.OrderBy(address => _tlsFailedAt.GetValueOrDefault((peer, address), TimeSpan.MinValue))]
            : throw new SocketException((int)SocketError.HostUnreachable, "another member answers there");
    }

    private bool IsWrong(Address peer, IPAddress address)
    {
        if (!_noted.TryGetValue((peer, address), out var noted))
        {
            return false;
        }

        var age = clock.HighResMonotonicClock - noted;
        if (age < (isConnectedTo(new IPEndPoint(address, peer.Port!.Value)) ? Longest : Shortest))
        {
            return true;
        }

        _noted.TryRemove(KeyValuePair.Create((peer, address), noted));
        return false;
    }
}
