using System.Buffers;
using System.IO.Pipelines;
using ActorCluster.Client.Wire.Batching;
using ActorCluster.Hosting.InProcess;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Batching;

/// <summary>
/// The response to a call of a batch. A small body stays here until the call ends. A large one leaves a piece at a time, so that other
/// responses can pass it, and a slow client holds its handler back.
/// </summary>
/// <param name="id">The call's ID on its stream.</param>
/// <param name="send">Takes the response. It ignores all that follows the call's first end.</param>
internal sealed class PieceWriter(uint id, Func<CallResponse, Task> send) : ResponseWriter
{
    private const int PieceBytes = 32 << 10;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly CancellationTokenSource _aborted = new();

    public override CancellationToken Aborted => _aborted.Token;

    /// <summary>The bytes that no piece has carried. They never keep a large buffer alive.</summary>
    private ReadOnlyMemory<byte> Rest => _buffer.Capacity > PieceBytes ? _buffer.WrittenSpan.ToArray() : _buffer.WrittenMemory;

    public override long UnflushedBytes => _buffer.WrittenCount;

    /// <summary>Ends the call first, so that a canceled handler sends no response.</summary>
    public override void Abort()
    {
        send(new() { Id = id, Kind = ResponseKind.Aborted });
        _aborted.CancelAsync().Observe("the abort of a batched call");
    }

    public override async Task EndAsync()
    {
        await FlushAsync();
        SendRest();
    }

    public override void Advance(int bytes) => _buffer.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => _buffer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _buffer.GetSpan(sizeHint);

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        HasStarted = true;
        var bytes = _buffer.WrittenMemory;
        if (bytes.Length >= PieceBytes)
        {
            for (var at = 0; at < bytes.Length; at += PieceBytes)
            {
                await SendPieceAsync(bytes.Slice(at, Math.Min(PieceBytes, bytes.Length - at)), cancellationToken);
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

    private static void AddHeaders(CallResponse response, IHeaderDictionary headers)
    {
        foreach (var (name, values) in headers)
        {
            if (!name.StartsWith("content-", StringComparison.OrdinalIgnoreCase))
            {
                response.Headers.Add(name);
                response.Headers.Add(values.ToString());
            }
        }
    }

    private void SendRest()
    {
        var response = new CallResponse { Id = id, HttpStatus = StatusCode, Body = UnsafeByteOperations.UnsafeWrap(Rest) };
        response.Headers.Capacity = 2 * (Trailers.Count + Headers.Count);
        AddHeaders(response, Trailers);
        AddHeaders(response, Headers);
        send(response);
    }

    /// <summary>As in Kestrel, a canceled write aborts the call.</summary>
    private async Task SendPieceAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        // A copy, because the piece stays queued after an abort has released the body's memory.
        var piece = new CallResponse { Id = id, Kind = ResponseKind.Piece, Body = ByteString.CopyFrom(bytes.Span) };
        using var canceling = cancellation.Register(Abort);
        await send(piece).WaitAsync(_aborted.Token);
        _aborted.Token.ThrowIfCancellationRequested();
    }
}
