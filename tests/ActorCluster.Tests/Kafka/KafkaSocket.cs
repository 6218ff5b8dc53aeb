using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Protocol;
using Xunit;

namespace ActorCluster.Tests.Kafka;

/// <summary>One connection to a node's Kafka port.</summary>
internal sealed class KafkaSocket(int port) : IDisposable
{
    private readonly TcpClient _socket = new("127.0.0.1", port) { NoDelay = true };

    public async Task<T> CallAsync<T>(short key, short version, object request) => (T)await CallAsync(key, version, request, typeof(T));

    /// <exception cref="IOException">The node has closed the connection.</exception>
    public async Task<object> CallAsync(short key, short version, object request, Type responseType) =>
        (await RepeatAsync(key, version, request, responseType, times: 1))[0];

    /// <summary>Sends copies of a request in one write, as a frozen node finds the attempts of a client.</summary>
    public async Task<object[]> RepeatAsync(short key, short version, object request, Type responseType, int times)
    {
        var header = new RequestHeader(key, version, 1, "test");
        var fields = new FrameWriter();
        Layout.Write(header, fields, 0);
        fields.IsFlexible = ApiTable.IsFlexible(header);
        fields.EndOfFields();
        Layout.Write(request, fields, version);
        var frame = new ArrayBufferWriter<byte>();
        fields.CopyTo(frame);
        await _socket.GetStream().WriteAsync(Enumerable.Repeat(frame.WrittenSpan.ToArray(), times).SelectMany(bytes => bytes).ToArray());
        return await Enumerable.Range(0, times).SelectAsync(_ => ReceiveAsync(header, responseType));
    }

    public Task WhenClosedAsync() => Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(1));

    public void Dispose() => _socket.Dispose();

    private async Task<object> ReceiveAsync(RequestHeader header, Type responseType)
    {
        var body = await ReadAsync(BinaryPrimitives.ReadInt32BigEndian(await ReadAsync(sizeof(int))));
        var reader = new FrameReader(body.AsMemory(sizeof(int))) { IsFlexible = ApiTable.IsFlexible(header) };
        if (header.Key != ApiTable.ApiVersionsKey)
        {
            reader.EndOfFields();
        }

        var response = Layout.Read(responseType, reader, header.Version);
        Assert.Equal(0, reader.Rest.Length);
        return response;
    }

    private async Task<byte[]> ReadAsync(int count)
    {
        var bytes = new byte[count];
        await _socket.GetStream().ReadExactlyAsync(bytes).AsTask().WaitAsync(LocalCluster.Patience);
        return bytes;
    }
}
