using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using ActorCluster.Client.Wire;
using Google.Protobuf;

namespace ActorCluster.Grpc;

/// <summary>A gRPC message on the wire: one flag byte (0: not compressed), its length in 4 bytes big-endian, the protobuf bytes.</summary>
internal static class GrpcFrame
{
    private const int HeaderSize = GrpcClient.FrameHeaderSize;

    /// <summary>Reads the single message of a unary call. The sequence lives until the reader advances.</summary>
    /// <param name="reader">The call's body.</param>
    /// <param name="maxBytes">The largest message that is taken.</param>
    /// <exception cref="GrpcException">The message is too large, compressed, or cut short.</exception>
    public static async ValueTask<ReadOnlySequence<byte>> ReadAsync(PipeReader reader, int maxBytes, CancellationToken cancellation)
    {
        while (true)
        {
            var read = await reader.ReadAsync(cancellation);
            if (TryRead(read.Buffer, maxBytes, out var message)) return message;
            if (read.IsCompleted)
                throw new GrpcException(GrpcStatusCode.Internal, $"the message ended after {read.Buffer.Length} bytes, before its announced length");
            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    /// <summary>Writes one message with its header; <paramref name="fields"/> are further fields of it, encoded already.</summary>
    public static void Write(IBufferWriter<byte> writer, IMessage message, ReadOnlySpan<byte> fields = default)
    {
        var size = message.CalculateSize();
        var span = writer.GetSpan(HeaderSize + size);
        span[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(span[1..], size + fields.Length);
        message.WriteTo(span.Slice(HeaderSize, size));
        writer.Advance(HeaderSize + size);
        if (!fields.IsEmpty) writer.Write(fields);
    }

    /// <summary>The refusal of a message that is larger than a node takes.</summary>
    internal static GrpcException TooLarge(int maxBytes) => new(GrpcStatusCode.InvalidArgument, "etcdserver: request is too large")
    {
        Detail = $"the request has more than {maxBytes} bytes; actorcluster.requests.max-bytes sets the limit",
    };

    private static bool TryRead(ReadOnlySequence<byte> buffer, int maxBytes, out ReadOnlySequence<byte> message)
    {
        message = default;
        if (buffer.Length < HeaderSize) return false;
        Span<byte> header = stackalloc byte[HeaderSize];
        buffer.Slice(0, HeaderSize).CopyTo(header);
        if (header[0] != 0) throw new GrpcException(GrpcStatusCode.Unimplemented, "compressed messages are not served; send them uncompressed");
        var length = BinaryPrimitives.ReadUInt32BigEndian(header[1..]);
        if (length > (uint)maxBytes) throw TooLarge(maxBytes);
        if (buffer.Length < HeaderSize + length) return false;
        message = buffer.Slice(HeaderSize, length);
        return true;
    }
}
