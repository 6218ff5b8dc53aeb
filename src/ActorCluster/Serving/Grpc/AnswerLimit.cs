using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Grpc;

/// <summary>Refuses an answer with too many keys before it is encoded.</summary>
/// <param name="jsonBytes">The limit for the JSON gateway.</param>
internal sealed class AnswerLimit(long jsonBytes)
{
    /// <summary>A protobuf message ends at 2 GiB.</summary>
    public const long ProtobufBytes = 2000L << 20;

    /// <summary>The revisions, version, lease and framing of a key take no more.</summary>
    public const int BytesBesideKey = 64;

    /// <summary>The size of the keys and values in a response of etcd's service KV.</summary>
    public static long SizeOf(IMessage? response) => response switch
    {
        RangeResponse range => SizeOf(range.Kvs),
        DeleteRangeResponse deleted => SizeOf(deleted.PrevKvs),
        PutResponse { PrevKv: { } previous } => SizeOf([previous]),
        TxnResponse txn => txn.Responses.Sum(inner =>
            SizeOf(inner.ResponseRange) + SizeOf(inner.ResponsePut) + SizeOf(inner.ResponseDeleteRange) + SizeOf(inner.ResponseTxn)),
        _ => 0,
    };

    /// <exception cref="GrpcException">The response is too large. Neither of its statuses makes a client repeat the call.</exception>
    public void Check(IMessage response, HttpContext? context)
    {
        if (Problem(SizeOf(response), LimitOf(context)) is not { } problem)
        {
            return;
        }

        throw response is RangeResponse || (response is TxnResponse txn && !txn.HasChanges())
            ? RefusalOfRead(problem)
            : new GrpcException(GrpcStatusCode.Internal, $"the request was applied, but {problem}");
    }

    /// <exception cref="GrpcException">The answer to a read is too large.</exception>
    public void CheckRead(long bytes, HttpContext? context)
    {
        if (Problem(bytes, LimitOf(context)) is { } problem)
        {
            throw RefusalOfRead(problem);
        }
    }

    /// <summary>Null if the size is within the limit.</summary>
    public static string? Problem(long bytes, long maxBytes) =>
        bytes > maxBytes ? $"the answer would have {bytes} bytes of keys and values, and the limit is {SizeText.Of(maxBytes)}" : null;

    private long LimitOf(HttpContext? context) =>
        context?.Features.Get<IHttpResponseTrailersFeature>() is InnerGrpcCall ? jsonBytes : ProtobufBytes;

    private static GrpcException RefusalOfRead(string problem) =>
        new(GrpcStatusCode.InvalidArgument, $"{problem}: read the keys in pages, with a limit");

    private static long SizeOf(IReadOnlyList<KeyValue> pairs)
    {
        var bytes = 0L;
        for (var i = 0; i < pairs.Count; i++)
        {
            bytes += pairs[i].Key.Length + pairs[i].Value.Length + BytesBesideKey;
        }

        return bytes;
    }
}

/// <summary>Tells whether a transaction has changed keys.</summary>
internal static class TxnChanges
{
    public static bool HasChanges(this TxnResponse txn) => txn.Responses.Any(inner => inner.ResponseTxn?.HasChanges() ?? inner.IsChange());

    public static bool IsChange(this ResponseOp inner) => inner.ResponsePut is not null || inner.ResponseDeleteRange is { Deleted: > 0 };
}
