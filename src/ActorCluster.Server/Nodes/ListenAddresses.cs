using System.Net;
using System.Net.Sockets;
using ActorCluster.Settings;

namespace ActorCluster.Server.Nodes;

/// <summary>Checks, one after the other, the addresses at which the nodes on this machine are to listen.</summary>
internal sealed class ListenAddresses
{
    private readonly List<(IPEndPoint Place, string Use)> _claimed = [];

    /// <summary>Claims an address for a use, such as "the client address of n1".</summary>
    /// <returns>Why a node cannot listen there; null if it can.</returns>
    public string? Claim(HostPort address, string use)
    {
        try
        {
            var place = address.ToEndPoint();
            if (_claimed.Find(other => Covers(other.Place, place) || Covers(place, other.Place)).Use is { } earlier)
            {
                return $"is already {earlier}";
            }

            using var listener = new Socket(place.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            listener.Bind(place);
            _claimed.Add((place, use));
            return null;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode switch
            {
                SocketError.AddressAlreadyInUse => "is taken by another process",
                SocketError.AddressNotAvailable => "is not an address of this machine",
                SocketError.AccessDenied => "is not open to this user",
                _ => $"cannot be listened at ({e.Message})",
            };
        }
    }

    private static bool Covers(IPEndPoint place, IPEndPoint other) => place.Port == other.Port && place.AddressFamily == other.AddressFamily
        && (place.Equals(other) || place.Address.Equals(IPAddress.Any) || place.Address.Equals(IPAddress.IPv6Any));
}
