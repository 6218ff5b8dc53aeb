using System.Buffers;
using Google.Protobuf;

namespace ActorCluster.Grpc;

/// <summary>The request of a <see cref="GrpcMethod"/>: bytes from the network, or an object from the node's own host.</summary>
internal readonly struct UnaryRequest
{
    private readonly ReadOnlySequence<byte> _bytes;
    private readonly IMessage? _message;

    public UnaryRequest(ReadOnlySequence<byte> bytes) => _bytes = bytes;

    public UnaryRequest(IMessage message) => _message = message;

    /// <summary>For a request that enters the log as it is. The bytes are valid only until the method's first await.</summary>
    public ReadOnlySequence<byte> ToBytes() => _message is null ? _bytes : new(_message.ToByteArray());

    /// <summary>
    /// Call this before the method's first await. The result may be the caller's own object: do not change it, and do not keep its byte
    /// strings after the method has ended.
    /// </summary>
    public T Read<T>(MessageParser<T> parser)
        where T : IMessage<T> => _message is T same ? same : parser.ParseFrom(ToBytes());
}
