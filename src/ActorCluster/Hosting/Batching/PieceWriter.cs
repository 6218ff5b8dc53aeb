using System.Buffers;
using System.IO.Pipelines;

namespace ActorCluster.Hosting.Batching;

/// <summary>
/// The body of a carried call's response. A small body stays here until the call ends. A large one leaves a piece at a time, so that other
/// responses can pass it, and a slow client holds its handler back.
/// </summary>
internal sealed class PieceWriter(Func<ReadOnlyMemory<byte>, CancellationToken, Task> sendPiece) : PipeWriter
{
    private const int PieceBytes = 32 << 10;

    private readonly ArrayBufferWriter<byte> _buffer = new();

    public bool HasFlushed { get; private set; }

    /// <summary>The bytes that no piece has carried. They never keep a large buffer alive.</summary>
    public ReadOnlyMemory<byte> Rest => _buffer.Capacity > PieceBytes ? _buffer.WrittenSpan.ToArray() : _buffer.WrittenMemory;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _buffer.WrittenCount;

    public override void Advance(int bytes) => _buffer.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => _buffer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _buffer.GetSpan(sizeHint);

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        HasFlushed = true;
        var bytes = _buffer.WrittenMemory;
        if (bytes.Length >= PieceBytes)
        {
            for (var at = 0; at < bytes.Length; at += PieceBytes)
            {
                await sendPiece(bytes.Slice(at, Math.Min(PieceBytes, bytes.Length - at)), cancellationToken);
            }

            _buffer.ResetWrittenCount();
        }

        return default;
    }

    /// <summary>Never buffers the whole of a large body.</summary>
    public override async ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        for (var at = 0; at < source.Length; at += PieceBytes)
        {
            _buffer.Write(source.Span.Slice(at, Math.Min(PieceBytes, source.Length - at)));
            await FlushAsync(cancellationToken);
        }

        return default;
    }

    public override void CancelPendingFlush() => throw new NotSupportedException("cancel the token of the flush instead");

    public override void Complete(Exception? exception = null)
    {
        // The response ends when its handler returns.
    }
}
