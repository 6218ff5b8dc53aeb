using ActorCluster.Core.Kv;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Grpc;

/// <summary>Encodes a range while it is sent, so that a reader takes no more memory than one reference for each key.</summary>
internal static class LargeRange
{
    private const int SmallestBytes = 256 << 10;

    public static bool Is(RangeResult range)
    {
        var bytes = 0L;
        for (var i = 0; i < range.KeyValues.Count && bytes < SmallestBytes; i++)
        {
            bytes += range.KeyValues[i].Key.Length + range.KeyValues[i].Value.Length + AnswerLimit.BytesBesideKey;
        }

        return bytes >= SmallestBytes;
    }

    public static ValueTask SendAsync(RangeResult range, ResponseHeader header, AnswerLimit limit, HttpContext context)
    {
        const int TagBytes = 1;
        var pairs = range.KeyValues.Select(KvTranslation.ToWire);
        var bytes = pairs.Sum(pair => (long)TagBytes + CodedOutputStream.ComputeMessageSize(pair));
        limit.CheckRead(bytes, context);
        var head = new RangeResponse { Header = header, More = range.More, Count = range.Count };
        return new BatchedWriter(context).WriteAsync(head, MessagePieces.OfRange(pairs), (int)bytes, context.RequestAborted);
    }
}
