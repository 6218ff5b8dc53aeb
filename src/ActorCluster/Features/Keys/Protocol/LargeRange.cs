using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Grpc;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using Google.Protobuf;

namespace ActorCluster.Keys.Protocol;

/// <summary>Reads and encodes a range while it is sent, so that its size does not decide the memory that it takes.</summary>
internal static class LargeRange
{
    private const int TagBytes = 1;

    /// <returns>The whole response for a caller that takes objects; otherwise null.</returns>
    public static async ValueTask<IMessage?> RespondAsync(StreamedRange range, ResponseHeader header, AnswerLimit limit, UnaryCall call)
    {
        var sizes = range.Page.Versions.Select(version => SizeOf(version, range.Read.KeysOnly));
        var bytes = await MessagePieces.SumAsync(sizes, call.RequestAborted);
        limit.CheckRead(bytes, call.Http);
        var head = new RangeResponse { Header = header, More = range.Page.More, Count = range.Page.Count };
        if (call.Http is null)
        {
            foreach (var pair in range.Pairs)
            {
                call.RequestAborted.ThrowIfCancellationRequested();
                head.Kvs.Add(KvTranslation.ToWire(pair));
            }

            return head;
        }

        var pieces = MessagePieces.OfRange(range.Pairs.Select(KvTranslation.ToWire));
        await new BatchedWriter(call.Http).WriteAsync(head, pieces, (int)bytes, call.RequestAborted);
        return null;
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
