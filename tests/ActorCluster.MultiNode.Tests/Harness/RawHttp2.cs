using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>An HTTP/2 connection on which a test writes the frames itself (RFC 9113, RFC 7541).</summary>
internal sealed class RawHttp2 : IAsyncDisposable
{
    /// <summary>The frame with which an answer begins.</summary>
    public const byte Headers = 1;

    private const byte Data = 0;
    private const byte Reset = 3;
    private const byte Settings = 4;
    private const byte GoAway = 7;
    private const byte EndStream = 1;
    private const byte EndHeaders = 4;
    private const int FrameHeaderSize = 9;

    // In the static table: ":method: POST" and ":scheme: http" as a whole, the others by their names. The dynamic table begins at 62.
    private const byte MethodPost = 0x83;
    private const byte SchemeHttp = 0x86;
    private const byte PathToKeep = 0x44;
    private const byte AuthorityToKeep = 0x41;
    private const byte ContentTypeToKeep = 0x5F;
    private const byte ContentTypeKept = 0x80 | 62;
    private const byte AuthorityKept = 0x80 | 63;
    private const byte PathKept = 0x80 | 64;

    private readonly NetworkStream _stream;
    private int _lastId = -1;

    private RawHttp2(NetworkStream stream) => _stream = stream;

    public static async Task<RawHttp2> ConnectAsync(string endpoint)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPEndPoint.Parse(endpoint));
        var connection = new RawHttp2(new NetworkStream(socket, ownsSocket: true));
        await connection._stream.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
        await connection.SendAsync(Settings, 0, 0, []);
        return connection;
    }

    /// <summary>Sends an empty gRPC message; from the second time on all headers come from the tables.</summary>
    /// <returns>The type of the first frame of the answer.</returns>
    public async Task<byte> AskAsync(string path, string authority)
    {
        var isFirst = _lastId < 0;
        _lastId += 2;
        byte[] headers = isFirst
            ? [MethodPost, SchemeHttp, PathToKeep, .. Text(path), AuthorityToKeep, .. Text(authority), ContentTypeToKeep, .. Text("application/grpc")]
            : [MethodPost, SchemeHttp, PathKept, AuthorityKept, ContentTypeKept];
        await SendAsync(Headers, EndHeaders, _lastId, headers);
        await SendAsync(Data, EndStream, _lastId, new byte[5]);
        while (true)
        {
            var header = new byte[FrameHeaderSize];
            await _stream.ReadExactlyAsync(header);
            await _stream.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(header) >> 8]);
            if (header[3] is Headers or Reset or GoAway && (header[3] == GoAway || BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5)) == _lastId))
            {
                return header[3];
            }
        }
    }

    public ValueTask DisposeAsync() => _stream.DisposeAsync();

    private static byte[] Text(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    private async Task SendAsync(byte type, byte flags, int stream, byte[] payload)
    {
        var frame = new byte[FrameHeaderSize + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, payload.Length << 8);
        frame[3] = type;
        frame[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame, FrameHeaderSize);
        await _stream.WriteAsync(frame);
    }
}
