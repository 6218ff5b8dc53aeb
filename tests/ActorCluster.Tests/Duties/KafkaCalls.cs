using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Tests.Duties;

/// <summary>One connection to a node's Kafka port.</summary>
internal sealed class KafkaCalls(int port) : IDisposable
{
    private readonly TcpClient _socket = new("127.0.0.1", port) { NoDelay = true };
    private JoinGroupResponse _joined = JoinGroupResponse.Of(KafkaError.None, "");

    /// <returns>The first error in the response, and the response as JSON.</returns>
    /// <exception cref="IOException">The node has closed the connection.</exception>
    public async Task<Reply> SendAsync(KafkaCase sample)
    {
        var fields = new FrameWriter();
        Layout.Write(new RequestHeader(sample.Key, sample.Version, 1, "test"), fields, 0);
        Layout.Write(sample.Request(_joined), fields, sample.Version);
        var frame = new ArrayBufferWriter<byte>();
        fields.CopyTo(frame);
        await _socket.GetStream().WriteAsync(frame.WrittenMemory);

        var body = await ReadAsync(BinaryPrimitives.ReadInt32BigEndian(await ReadAsync(sizeof(int))));
        var response = Layout.Read(sample.Response, new FrameReader(body.AsMemory(sizeof(int))), sample.Version);
        _joined = response as JoinGroupResponse ?? _joined;
        var json = JsonSerializer.Serialize(response);
        var error = Regex.Match(json, "\"Error\":(-?[1-9][0-9]*)");
        return new(error.Success ? int.Parse(error.Groups[1].Value, null) : 0, json);
    }

    public void Dispose() => _socket.Dispose();

    private async Task<byte[]> ReadAsync(int count)
    {
        var bytes = new byte[count];
        await _socket.GetStream().ReadExactlyAsync(bytes).AsTask().WaitAsync(LocalCluster.Patience);
        return bytes;
    }
}
