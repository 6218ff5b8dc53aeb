using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Pipelines;
using ActorCluster.Client.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Grpc;

/// <summary>A gRPC message on the wire: one flag byte (0: not compressed), its length in 4 bytes big-endian, the protobuf bytes.</summary>
internal static class GrpcFrame
{
    private const int HeaderSize = GrpcClient.FrameHeaderSize;

    /// <summary>Reads the single message of a unary call. The sequence lives until the reader advances.</summary>
    /// <param name="reader">The call's body.</param>
    /// <param name="context">The call. Its headers name the compression.</param>
    /// <param name="maxBytes">The largest message that is taken, before and after it is decompressed.</param>
    /// <param name="uploads">Gives a large request room; null for a response, which is not compressed.</param>
    /// <returns>The message, and where the reader is to advance to.</returns>
    /// <exception cref="GrpcException">The message is too large, cut short, or cannot be decompressed.</exception>
    public static async ValueTask<(ReadOnlySequence<byte> Message, SequencePosition End)> ReadAsync(
        PipeReader reader, HttpContext context, int maxBytes, Uploads? uploads)
    {
        for (var isLarge = false; ;)
        {
            ReadResult read;
            try
            {
                read = await reader.ReadAsync(context.RequestAborted);
            }
            catch (BadHttpRequestException cause) when (cause.StatusCode == StatusCodes.Status413PayloadTooLarge)
            {
                throw TooLarge(maxBytes);
            }
            catch (IOException cause)
            {
                throw new GrpcException(GrpcStatusCode.Cancelled, $"the request broke off: {cause.Message}");
            }

            if (TryRead(read.Buffer, maxBytes, out var message, out var isCompressed, out var length))
            {
                if (isLarge)
                {
                    Uploads.Arrived(context);
                }
                else if (length > MemoryBudget.SmallBytes && uploads?.Check(context) is { } unwanted)
                {
                    reader.AdvanceTo(message.End);
                    await uploads.DelayRefusalAsync(context);
                    throw GrpcErrors.Of(unwanted);
                }

                var whole = isCompressed ? Decompress(message.ToArray(), context.Request.Headers.GrpcEncoding, maxBytes) : message;
                return (whole, message.End);
            }

            if (read.IsCompleted)
                throw new GrpcException(GrpcStatusCode.Internal, $"the message ended after {read.Buffer.Length} bytes, before its announced length");
            isLarge = read.Buffer.Length > MemoryBudget.SmallBytes;
            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (isLarge && uploads is not null && await uploads.AdmitAsync(context, length) is { } refusal)
            {
                await uploads.DelayRefusalAsync(context);
                throw GrpcErrors.Of(refusal);
            }
        }
    }

    /// <summary>Writes one message with its header; the caller writes <paramref name="laterBytes"/> of further fields.</summary>
    public static void Write(IBufferWriter<byte> writer, IMessage message, int laterBytes = 0)
    {
        var size = message.CalculateSize();
        var span = writer.GetSpan(HeaderSize + size);
        span[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(span[1..], size + laterBytes);
        message.WriteTo(span.Slice(HeaderSize, size));
        writer.Advance(HeaderSize + size);
    }

    /// <summary>The refusal of a message that is larger than a node takes.</summary>
    private static GrpcException TooLarge(int maxBytes) =>
        GrpcException.TooLarge($"the request has more than {maxBytes} bytes; actorcluster.requests.max-bytes sets the limit");

    private static ReadOnlySequence<byte> Decompress(byte[] compressed, string? encoding, int maxBytes)
    {
        if (encoding != "gzip")
        {
            throw new GrpcException(GrpcStatusCode.Unimplemented, $"the compression '{encoding}' is not served; use gzip or none");
        }

        using var gzip = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress);
        var message = new ArrayBufferWriter<byte>();
        try
        {
            while (gzip.Read(message.GetSpan()) is > 0 and var count)
            {
                message.Advance(count);
                if (message.WrittenCount > maxBytes)
                {
                    throw TooLarge(maxBytes);
                }
            }
        }
        catch (InvalidDataException e)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the request is not valid gzip: {e.Message}");
        }

        // GZipStream accepts input that is cut short. Whole input ends with the length of its content.
        return compressed.Length >= sizeof(int) && BinaryPrimitives.ReadInt32LittleEndian(compressed.AsSpan(^4)) == message.WrittenCount
            ? new ReadOnlySequence<byte>(message.WrittenMemory)
            : throw new GrpcException(GrpcStatusCode.InvalidArgument, "the request is not valid gzip: it is cut short");
    }

    private static bool TryRead(
        ReadOnlySequence<byte> buffer, int maxBytes, out ReadOnlySequence<byte> message, out bool isCompressed, out uint length)
    {
        (message, isCompressed, length) = (default, false, 0);
        if (buffer.Length < HeaderSize) return false;
        Span<byte> header = stackalloc byte[HeaderSize];
        buffer.Slice(0, HeaderSize).CopyTo(header);
        isCompressed = header[0] != 0;
        length = BinaryPrimitives.ReadUInt32BigEndian(header[1..]);
        if (length > (uint)maxBytes) throw TooLarge(maxBytes);
        if (buffer.Length < HeaderSize + length) return false;
        message = buffer.Slice(HeaderSize, length);
        return true;
    }
}
