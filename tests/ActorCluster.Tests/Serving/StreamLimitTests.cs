using System.Buffers.Binary;
using System.Net.Sockets;
using ActorCluster.Tests.Events;
using Xunit;

namespace ActorCluster.Tests.Http;

public sealed class StreamLimitTests : IAsyncLifetime
{
    // RFC 9113, sections 4.1 and 6.5.
    private const int FrameHeaderBytes = 9;
    private const int SettingBytes = 6;
    private const int MaxConcurrentStreams = 3;

    private readonly EventNode _node = new() { MoreSettings = "requests.max-streams = 123" };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_node_announces_its_limit_to_a_new_connection()
    {
        using var client = new TcpClient();
        await client.ConnectAsync(_node.Node.Settings.Self.Client.ToEndPoint());
        var connection = client.GetStream();
        await connection.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());

        var header = new byte[FrameHeaderBytes];
        await connection.ReadExactlyAsync(header);
        var settings = new byte[BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(1))];
        await connection.ReadExactlyAsync(settings);

        var limit = settings.Chunk(SettingBytes).Single(each => BinaryPrimitives.ReadUInt16BigEndian(each) == MaxConcurrentStreams);
        Assert.Equal(123, BinaryPrimitives.ReadInt32BigEndian(limit.AsSpan(2)));
    }
}
