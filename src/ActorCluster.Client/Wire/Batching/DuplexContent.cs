using System.Buffers;
using System.Net;

namespace ActorCluster.Client.Wire.Batching;

/// <summary>The body of a gRPC request that is written while its response arrives.</summary>
internal sealed class DuplexContent : HttpContent
{
    private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Stream _target = Stream.Null;
    private CancellationToken _reset;

    public DuplexContent() => Headers.ContentType = new("application/grpc");

    /// <summary>Whether the stream or its connection is known to have ended.</summary>
    public bool IsReset => _reset.IsCancellationRequested;

    /// <summary>Sends messages with one write. Call it only after the response has begun, and one call at a time.</summary>
    public async Task WriteAsync(List<CallRequest> messages)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(messages.Sum(FrameBytesOf));
        var length = 0;
        foreach (var message in messages)
        {
            var frame = buffer.AsSpan(length, FrameBytesOf(message));
            GrpcClient.Frame(message, frame);
            length += frame.Length;
        }

        await _target.WriteAsync(buffer.AsMemory(0, length), _reset).ConfigureAwait(false);
        await _target.FlushAsync(_reset).ConfigureAwait(false);

        // After a failure the connection may still read the buffer.
        ArrayPool<byte>.Shared.Return(buffer);
    }

    public void Complete() => _completed.TrySetResult();

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        _target = stream;
        _reset = cancellationToken;
        await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
        await _completed.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    private static int FrameBytesOf(CallRequest message) => GrpcClient.FrameHeaderSize + message.CalculateSize();
}
