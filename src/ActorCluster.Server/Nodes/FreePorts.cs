using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Server.Nodes;

/// <summary>
/// Ports of 127.0.0.1 that nobody listens at. They are none of those that systems give to outgoing connections, of which one could take them
/// before the caller does.
/// </summary>
internal static class FreePorts
{
    private const int Lowest = 15_000;
    private const int Highest = 32_767;
    private const int MostTries = 1000;
    private const int MostPorts = 1000;

    /// <summary>Has no divisor in common with the number of ports.</summary>
    private const int Stride = 7919;

    private static long s_last = Random.Shared.Next();

    /// <summary>Different ports, free at the moment; another process may take one before the caller does.</summary>
    public static IReadOnlyList<int> Take(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, MostPorts);

        // Keeping the sockets would not make the ports differ: on Linux several can be bound to one until a socket listens.
        HashSet<int> ports = [];
        while (ports.Count < count)
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            Bind(socket);
            ports.Add(((IPEndPoint)socket.LocalEndPoint!).Port);
        }

        return [.. ports];
    }

    private static void Bind(Socket socket)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                socket.Bind(new IPEndPoint(IPAddress.Loopback, Next()));
                return;
            }
            catch (SocketException taken) when (tries < MostTries && IsTaken(taken.SocketErrorCode))
            {
                // Another one may be free.
            }
        }
    }

    /// <summary>A port comes again only after all others: an earlier caller may not listen at it yet.</summary>
    private static int Next() => Lowest + (int)(Interlocked.Add(ref s_last, Stride) % (Highest - Lowest + 1));

    private static bool IsTaken(SocketError error) => error is SocketError.AddressAlreadyInUse or SocketError.AccessDenied;
}
