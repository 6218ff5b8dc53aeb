using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Tests.Remoting;

/// <summary>A port that hands its connections on to another one while it is open. Shut, it is as if the process behind it had been killed: nobody says goodbye.</summary>
internal sealed class Door : IDisposable
{
    private readonly List<Socket> _open = [];
    private TcpListener? _listener;

    public int Port { get; } = FreePort();

    public static int FreePort()
    {
        using var free = new TcpListener(IPAddress.Loopback, 0);
        free.Start();
        return ((IPEndPoint)free.LocalEndpoint).Port;
    }

    public void Open(int to)
    {
        _listener = new TcpListener(IPAddress.Loopback, Port);
        _listener.Start();
        _ = AcceptAsync(_listener, to);
    }

    public void Shut()
    {
        _listener?.Dispose();
        lock (_open)
        {
            _open.ForEach(socket => socket.Dispose());
            _open.Clear();
        }
    }

    public void Dispose() => Shut();

    private async Task AcceptAsync(TcpListener listener, int to)
    {
        try
        {
            while (true)
            {
                var outside = await listener.AcceptSocketAsync();
                var inside = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                lock (_open)
                {
                    _open.AddRange([outside, inside]);
                }

                await inside.ConnectAsync(new IPEndPoint(IPAddress.Loopback, to));
                _ = HandOnAsync(outside, inside);
                _ = HandOnAsync(inside, outside);
            }
        }
        catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
        {
            // It was shut.
        }
    }

    private static async Task HandOnAsync(Socket from, Socket to)
    {
        var buffer = new byte[4096];
        try
        {
            while (await from.ReceiveAsync(buffer) is > 0 and var received)
            {
                await to.SendAsync(buffer.AsMemory(0, received));
            }

            to.Shutdown(SocketShutdown.Send);
        }
        catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
        {
            // It was shut, or one side has gone.
            to.Dispose();
        }
    }
}
