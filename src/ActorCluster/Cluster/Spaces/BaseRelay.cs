using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Records;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces;

/// <summary>Sends a space's state to a <see cref="BaseWriter"/> at another node, which first names the batches that it has.</summary>
internal static class BaseRelay
{
    /// <summary>The request, and the first response.</summary>
    public const byte Greeting = 2;

    private const int FrameBytes = 1 << 20;
    private const int IdsInMessage = 1000;

    /// <summary>The first byte of each message from the space.</summary>
    private enum Frame : byte
    {
        Continued,
        Piece,
        Batch,
    }

    public static async Task ServeAsync(IReplica log, RelayCall call)
    {
        await call.SendAsync(new[] { Greeting });
        HashSet<BatchId> known = [];
        while (await call.ReceiveAsync() is { } ids)
        {
            known.UnionWith(FieldCoding.Decode(ids, static (ref from) => from.List(BatchId.Read)));
        }

        await BlockingThreads.RunAsync(() => BackupWriter.WriteAsync(log, piece => SendAsync(call, Frame.Piece, piece), detach: batch =>
        {
            var message = new RecordWriter();
            batch.Id.Write(message);
            message.Bytes(known.Contains(batch.Id) ? [] : batch.Read().Span);
            return SendAsync(call, Frame.Batch, message.Written);
        }));
    }

    public static async Task<BaseManifest> ReceiveAsync(RelayCall call, BaseWriter writer, CancellationToken cancellation)
    {
        foreach (var ids in writer.KnownBatches.Chunk(IdsInMessage))
        {
            var request = new RecordWriter();
            request.List(ids, static (to, id) => id.Write(to));
            await call.SendAsync(request.Written);
        }

        call.End();
        var message = new RecordWriter();
        while (await call.ReceiveAsync(cancellation) is { } frame)
        {
            message.Raw(frame.Span[1..]);
            if ((Frame)frame.Span[0] is not Frame.Continued and var kind)
            {
                await (kind == Frame.Piece ? writer.WriteAsync(message.Written) : AddBatchAsync(writer, message.Written));
                message.Clear();
            }
        }

        return await writer.CompleteAsync();
    }

    private static Task AddBatchAsync(BaseWriter writer, ReadOnlyMemory<byte> message)
    {
        var reader = new CompactReader(message);
        var id = BatchId.Read(ref reader);
        var content = reader.Bytes();
        return writer.AddAsync(id, () => content);
    }

    private static async Task SendAsync(RelayCall call, Frame kind, ReadOnlyMemory<byte> message)
    {
        for (; message.Length > FrameBytes; message = message[FrameBytes..])
        {
            await call.SendAsync((byte[])[(byte)Frame.Continued, .. message.Span[..FrameBytes]]);
        }

        await call.SendAsync((byte[])[(byte)kind, .. message.Span]);
    }
}
