using System.Text;
using Akka.Actor;

namespace ActorCluster.Remoting;

/// <summary>
/// Reads the first frame of remoting's protocol. Remoting takes whichever system answers for the one that it has dialled. If a stale name
/// leads to another member, it files that member's ID under the wrong address and later quarantines it, which ends that node.
/// </summary>
internal static class PeerGreeting
{
    // Field numbers of Akka.Remote's WireFormats.proto.
    private const int Instruction = 2;
    private const int HandshakeInfo = 2;
    private const int Origin = 1;
    private const int Hostname = 2;
    private const int Port = 3;

    /// <summary>The host and port of the system that greets; null if they are those that were dialled, or this is no greeting.</summary>
    public static string? UnexpectedSender(ReadOnlyMemory<byte> frame, Address dialled)
    {
        try
        {
            var origin = At(At(At(frame, Instruction)?.Bytes(), HandshakeInfo)?.Bytes(), Origin)?.Bytes();
            if (At(origin, Hostname)?.Bytes() is not { } name || At(origin, Port)?.Varint() is not { } port)
            {
                return null;
            }

            var host = Encoding.UTF8.GetString(name.Span);
            var isSameHost = host.Trim('[', ']').Equals(dialled.Host.Trim('[', ']'), StringComparison.OrdinalIgnoreCase);
            return isSameHost && port == dialled.Port ? null : $"{host}:{port}";
        }
        catch (FormatException)
        {
            // Remoting reports a frame that it cannot read.
            return null;
        }
    }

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
