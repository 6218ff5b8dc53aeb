using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Grpc;

/// <summary>Writes the messages of a call with one flush for many. It waits while the client does not read.</summary>
internal sealed class BatchedWriter(HttpContext context)
{
    public const int MaxUnflushedBytes = 64 << 10;

    private readonly PipeWriter _body = context.Response.BodyWriter;

    /// <summary>Sends the headers: some clients wait for them before their first message.</summary>
    public static async Task<BatchedWriter> OpenAsync(ServerCallContext context)
    {
        await context.WriteResponseHeadersAsync(Metadata.Empty);
        return new BatchedWriter(context.GetHttpContext());
    }

    public ValueTask WriteAsync(IMessage message, CancellationToken cancellationToken)
    {
        GrpcFrame.Write(_body, message);
        return FlushIfFullAsync(cancellationToken);
    }

    /// <summary>Writes a message whose further fields are encoded already.</summary>
    public ValueTask WriteAsync(IMessage head, List<ReadOnlyMemory<byte>> rest, CancellationToken cancellationToken)
    {
        if (rest is not [{ Length: <= MaxUnflushedBytes } small])
        {
            return WriteAsync(head, rest, rest.Sum(piece => piece.Length), cancellationToken);
        }

        GrpcFrame.Write(_body, head, small.Length);
        _body.Write(small.Span);
        return FlushIfFullAsync(cancellationToken);
    }

    /// <summary>Writes a message that may be large, and buffers only a part of it at a time.</summary>
    /// <param name="head">Its first fields.</param>
    /// <param name="rest">The others, encoded.</param>
    /// <param name="restBytes">Their size.</param>
    /// <param name="cancellationToken">Resets the stream if it ends the wait, because no status can follow half a message.</param>
    public async ValueTask WriteAsync(
        IMessage head, IEnumerable<ReadOnlyMemory<byte>> rest, int restBytes, CancellationToken cancellationToken)
    {
        GrpcFrame.Write(_body, head, restBytes);
        try
        {
            foreach (var piece in rest)
            {
                for (var at = 0; at < piece.Length; at += MaxUnflushedBytes)
                {
                    var length = Math.Min(MaxUnflushedBytes, piece.Length - at);
                    _body.Write(piece.Span.Slice(at, length));
                    restBytes -= length;
                    await FlushIfFullAsync(cancellationToken);
                }
            }
        }
        catch when (restBytes > 0)
        {
            context.Abort();
            throw;
        }
    }

    public async ValueTask FlushAsync(CancellationToken cancellationToken)
    {
        if (_body.UnflushedBytes > 0)
        {
            await _body.FlushAsync(cancellationToken);
        }
    }

    private ValueTask FlushIfFullAsync(CancellationToken cancellationToken) =>
        _body.UnflushedBytes < MaxUnflushedBytes ? ValueTask.CompletedTask : FlushAsync(cancellationToken);
}
