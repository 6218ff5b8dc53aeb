using System.Text;
using ActorCluster.Core.Records;
using Akka.Actor;

namespace ActorCluster.Remoting;

/// <summary>The first frame of remoting's protocol: the sender's address, and the ID of its actor system, new with each start.</summary>
internal sealed record PeerGreeting(string Host, long Port, ulong SystemId)
{
    // Field numbers of Akka.Remote's WireFormats.proto.
    private const int Instruction = 2;
    private const int HandshakeInfo = 2;
    private const int Origin = 1;
    private const int Uid = 2;
    private const int Hostname = 2;
    private const int PortNumber = 3;

    /// <returns>Null if this is no greeting.</returns>
    public static PeerGreeting? Read(ReadOnlyMemory<byte> frame)
    {
        try
        {
            var handshake = At(At(frame, Instruction)?.Bytes(), HandshakeInfo)?.Bytes();
            var origin = At(handshake, Origin)?.Bytes();
            return At(origin, Hostname)?.Bytes() is { } name && At(origin, PortNumber)?.Varint() is { } port
                ? new PeerGreeting(Encoding.UTF8.GetString(name.Span), port, At(handshake, Uid)?.Fixed64() ?? 0)
                : null;
        }
        catch (FormatException)
        {
            // Remoting reports a frame that it cannot read.
            return null;
        }
    }

    /// <summary>An address in one spelling.</summary>
    public static string PlaceOf(string host, long? port) => $"{host.Trim('[', ']').ToLowerInvariant()}:{port}";

    public bool IsFrom(Address address) => PlaceOf(Host, Port) == PlaceOf(address.Host, address.Port);

    private static WireReader? At(ReadOnlyMemory<byte>? message, int field)
    {
        for (var reader = new WireReader(message ?? default); reader.Next(); reader.Skip())
        {
            if (reader.Field == field)
            {
                return reader;
            }
        }

        return null;
    }
}
