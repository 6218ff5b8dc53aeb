using System.Net;
using System.Net.Sockets;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>A port of this machine that drops what it is sent: Linux does so once as many connections wait as the listener allows.</summary>
internal sealed class FullPort : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly TcpClient _waits = new();

    private FullPort()
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen(0);
    }

    public string Address => _listener.LocalEndPoint!.ToString()!;

    public static async Task<FullPort> OpenAsync()
    {
        ForeignProgram.Require("linux");
        var port = new FullPort();
        await port._waits.ConnectAsync((IPEndPoint)port._listener.LocalEndPoint!);
        return port;
    }

    public void Dispose()
    {
        _waits.Dispose();
        _listener.Dispose();
    }
}
