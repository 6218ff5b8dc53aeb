using System.Buffers.Binary;
using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>The responses of a gRPC call that has one request.</summary>
internal sealed class GrpcStream<T>(NodeCalls node, HttpResponseMessage response, MessageParser<T> parser) : IDisposable
    where T : class, IMessage<T>
{
    private readonly byte[] _header = new byte[GrpcClient.FrameHeaderSize];

    /// <summary>Why the stream has ended; null while it goes on, and if its status is OK.</summary>
    public CallFailedException? Failure { get; private set; }

    /// <summary>Whether the node has ended the stream, rather than the connection.</summary>
    public bool HasStatus { get; private set; }

    public HttpResponseMessage Response => response;

    /// <summary>Begins the call. If it needs a leader, it fails at a node without one, so that the caller can try another.</summary>
    /// <exception cref="CallFailedException">The node cannot be reached.</exception>
    public static async Task<GrpcStream<T>> OpenAsync(
        NodeCalls node, string method, IMessage request, MessageParser<T> parser, CancellationToken cancellation, bool needsLeader = true)
    {
        var call = new ApiRequest(HttpMethod.Post, method, GrpcClient.Frame(request))
        {
            BodyType = "application/grpc",
            NeedsLeader = needsLeader,
        };
        return new GrpcStream<T>(node, await node.StreamAsync(call, cancellation).ConfigureAwait(false), parser);
    }

    /// <summary>The next response, which must come.</summary>
    /// <exception cref="CallFailedException">The stream has ended; it is disposed.</exception>
    public async Task<T> RequireNextAsync(CancellationToken cancellation)
    {
        if (await NextAsync(cancellation).ConfigureAwait(false) is { } next)
        {
            return next;
        }

        Dispose();
        throw Failure ?? CallFailedException.Lost("the node has ended the stream");
    }

    /// <summary>The next response; null at the end, see <see cref="Failure"/>.</summary>
    public async Task<T?> NextAsync(CancellationToken cancellation)
    {
        try
        {
            var body = await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
            if (await body.ReadAsync(_header.AsMemory(0, 1), cancellation).ConfigureAwait(false) == 0)
            {
                HasStatus = true;
                node.ThrowUnlessOk(response);
                return null;
            }

            await body.ReadExactlyAsync(_header.AsMemory(1), cancellation).ConfigureAwait(false);
            var length = BinaryPrimitives.ReadInt32BigEndian(_header.AsSpan(1));
            var message = _header[0] == 0 && length >= 0
                ? GC.AllocateUninitializedArray<byte>(length)
                : throw new GrpcException(GrpcStatusCode.Unknown, "the stream is not gRPC; is this a client address of a node?");
            await body.ReadExactlyAsync(message, cancellation).ConfigureAwait(false);
            return parser.ParseFrom(message);
        }
        catch (Exception cause) when (cause is GrpcException or IOException or HttpRequestException)
        {
            Failure = cause is GrpcException refusal ? CallFailedException.Of(refusal) : node.Explain(cause);
            return null;
        }
    }

    public void Dispose() => response.Dispose();
}
