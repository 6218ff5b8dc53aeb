using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorCluster.Sagas.HttpCalls;
using Xunit;

namespace ActorCluster.Tests.Sagas;

public sealed class ServiceStreamTests
{
    [Theory]
    [InlineData("HTTP/1.0", 1000, 2)]
    [InlineData("HTTP/1.0", 1, 2)]
    [InlineData("HTTP/1.1", 1, 1)]
    public async Task A_connection_is_used_again_unless_its_server_speaks_the_old_version(string version, int piece, int connections)
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var answer = Encoding.ASCII.GetBytes($"{version} 200 OK\r\nContent-Length: 10\r\n\r\nHTTP/1.0\r\n");
        List<Task> served = [];
        using (var http = ServiceClient.Create())
        {
            var accepted = server.AcceptTcpClientAsync();
            for (var call = 0; call < 2; call++)
            {
                var body = http.GetStringAsync($"http://{server.LocalEndpoint}/").WaitAsync(LocalCluster.Patience);
                if (await Task.WhenAny(accepted, body) == accepted)
                {
                    served.Add(ServeAsync(await accepted, answer, piece));
                    accepted = server.AcceptTcpClientAsync();
                }

                Assert.Equal("HTTP/1.0\r\n", await body);
            }
        }

        await Task.WhenAll(served).WaitAsync(LocalCluster.Patience);
        Assert.Equal(connections, served.Count);
    }

    [Fact]
    public async Task A_connection_beyond_those_that_are_kept_is_closed_after_its_call()
    {
        var http = ServiceClient.Create(maxKept: 1);
        using TcpListener one = new(IPAddress.Loopback, 0), other = new(IPAddress.Loopback, 0);
        List<Task> served = [];
        foreach (var server in new[] { one, other })
        {
            server.Start();
            var body = http.GetStringAsync($"http://{server.LocalEndpoint}/");
            served.Add(ServeAsync(await server.AcceptTcpClientAsync(), [.. "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nx"u8], 1000));
            Assert.Equal("x", await body);
        }

        Assert.Same(served[1], await Task.WhenAny(served).WaitAsync(LocalCluster.Patience));
        http.Dispose();
        await Task.WhenAll(served).WaitAsync(LocalCluster.Patience);
    }

    /// <summary>It never closes first, like a server whose end of the connection is still on its way.</summary>
    private static async Task ServeAsync(TcpClient client, byte[] answer, int piece)
    {
        using var connection = client;
        client.NoDelay = true;
        using var requests = new StreamReader(client.GetStream());
        while (await requests.ReadLineAsync() is { } line)
        {
            foreach (var bytes in line.Length == 0 ? answer.Chunk(piece) : [])
            {
                await client.GetStream().WriteAsync(bytes);
            }
        }
    }
}
