using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Grpc;

/// <summary>Writes the messages of a stream with one flush for many. It waits while the client does not read.</summary>
internal sealed class BatchedWriter
{
    private const int MaxUnflushedBytes = 64 << 10;

    private readonly PipeWriter _body;

    private BatchedWriter(PipeWriter body) => _body = body;

    /// <summary>Sends the headers: some clients wait for them before their first message.</summary>
    public static async Task<BatchedWriter> OpenAsync(ServerCallContext context)
    {
        await context.WriteResponseHeadersAsync(Metadata.Empty);
        return new BatchedWriter(context.GetHttpContext().Response.BodyWriter);
    }

    public ValueTask WriteAsync(IMessage message, CancellationToken cancellationToken, ReadOnlySpan<byte> encodedFields = default)
    {
        GrpcFrame.Write(_body, message, encodedFields);
        return _body.UnflushedBytes < MaxUnflushedBytes ? ValueTask.CompletedTask : FlushAsync(cancellationToken);
    }

    public async ValueTask FlushAsync(CancellationToken cancellationToken)
    {
        if (_body.UnflushedBytes > 0)
        {
            await _body.FlushAsync(cancellationToken);
        }
    }
}
