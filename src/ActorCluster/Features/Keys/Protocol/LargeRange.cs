using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Grpc;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Keys.Protocol;

/// <summary>Reads and encodes a range while it is sent, so that its size does not decide the memory that it takes.</summary>
internal static class LargeRange
{
    private const int TagBytes = 1;

    public static async ValueTask SendAsync(StreamedRange range, ResponseHeader header, AnswerLimit limit, HttpContext context)
    {
        var sizes = range.Page.Versions.Select(version => SizeOf(version, range.Read.KeysOnly));
        var bytes = await MessagePieces.SumAsync(sizes, context.RequestAborted);
        limit.CheckRead(bytes, context);
        var head = new RangeResponse { Header = header, More = range.Page.More, Count = range.Page.Count };
        var pieces = MessagePieces.OfRange(range.Pairs.Select(KvTranslation.ToWire));
        await new BatchedWriter(context).WriteAsync(head, pieces, (int)bytes, context.RequestAborted);
    }

    /// <summary>The size of a pair in the response, without reading its value.</summary>
    private static int SizeOf(KeyVersion version, bool keysOnly)
    {
        var pair = KvTranslation.ToWire(version.Pair);
        pair.Value = ByteString.Empty;
        return SizeOfField(pair.CalculateSize() + (keysOnly || version.ValueLength == 0 ? 0 : SizeOfField(version.ValueLength)));
    }

    private static int SizeOfField(int length) => TagBytes + CodedOutputStream.ComputeLengthSize(length) + length;
}
