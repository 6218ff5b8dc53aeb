using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorCluster.Benchmarks.Archive;

/// <summary>Relays HTTP/1.1 to a loopback port, and counts the requests. No client pipelines, so each request begins a read.</summary>
internal sealed class RequestCounter : IDisposable
{
    private static readonly string[] Methods = ["PUT", "GET", "HEAD", "POST", "DELETE"];

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public RequestCounter(int serverPort)
    {
        _listener.Start();
        _ = AcceptAsync(serverPort);
    }

    public string Endpoint => $"http://{_listener.LocalEndpoint}";

    public ConcurrentDictionary<string, int> ByMethod { get; } = [];

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(int serverPort)
    {
        while (true)
        {
            _ = RelayAsync(await _listener.AcceptTcpClientAsync(), serverPort);
        }
    }

    private async Task RelayAsync(TcpClient accepted, int serverPort)
    {
        using var client = accepted;
        using var server = new TcpClient { NoDelay = true };
        await server.ConnectAsync(IPAddress.Loopback, serverPort);
        await Task.WhenAny(CountAsync(client.GetStream(), server.GetStream()), server.GetStream().CopyToAsync(client.GetStream()));
    }

    private async Task CountAsync(Stream client, Stream server)
    {
        for (var buffer = new byte[1 << 16]; await client.ReadAsync(buffer) is > 0 and var count;)
        {
            var method = Encoding.ASCII.GetString(buffer, 0, Math.Min(count, 8)).Split(" /")[0];
            if (Methods.Contains(method))
            {
                ByMethod.AddOrUpdate(method, 1, (_, before) => before + 1);
            }

            await server.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
