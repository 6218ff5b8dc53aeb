using ActorCluster.Grpc.Wire;
using ActorCluster.Hosting;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Xunit;

namespace ActorCluster.Tests.Kv;

/// <summary>More keys than the recent changes and one slice of a compaction hold.</summary>
public sealed class ColdKeysTests
{
    private const int Keys = 1200;
    private const int ValueBytes = 16 << 10;

    private static readonly ByteString All = ByteString.CopyFrom(0);

    [Fact, Long]
    public async Task Ranges_and_watches_read_the_store_and_an_idle_node_finishes_a_compaction()
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], "");
        var node = cluster.Nodes[0];
        await using var listener = await ClientListener.StartAsync(node);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        var options = new GrpcChannelOptions { HttpHandler = handler, MaxReceiveMessageSize = null };
        using var channel = GrpcChannel.ForAddress($"http://{node.Settings.Self.Client}", options);
        var calls = channel.CreateCallInvoker();
        foreach (var keys in Enumerable.Range(0, Keys).Chunk(50))
        {
            var value = ByteString.CopyFrom(new byte[ValueBytes]);
            var puts = keys.Select(key => new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8($"{key}"), Value = value } });
            (await node.ExecuteAsync(CommandBytes.Txn(new TxnRequest { Success = { puts } }.ToByteArray()), default)).EnsureSuccess();
        }

        var range = await CallAsync(calls, "Range", new RangeRequest { Key = All, RangeEnd = All }, RangeResponse.Parser);
        Assert.Equal(Keys * ValueBytes, range.Kvs.Sum(pair => pair.Value.Length));
        var deletion = new DeleteRangeRequest { Key = All, RangeEnd = All };
        var deleted = await CallAsync(calls, "DeleteRange", deletion, DeleteRangeResponse.Parser);
        await CheckWatchAsync(calls, inFragments: false);
        await CheckWatchAsync(calls, inFragments: true);

        var compaction = new CompactionRequest { Revision = deleted.Header.Revision, Physical = true };
        await CallAsync(calls, "Compact", compaction, CompactionResponse.Parser);
        Assert.Equal(0, node.Replica.View.KeySpace.CountedBytes);
    }

    private static async Task CheckWatchAsync(CallInvoker calls, bool inFragments)
    {
        var method = MethodOf(MethodType.DuplexStreaming, "Watch", "Watch", WatchResponse.Parser);
        using var watch = calls.AsyncDuplexStreamingCall(method, null, default);
        var create = new WatchCreateRequest { Key = All, RangeEnd = All, StartRevision = 1, PrevKv = true, Fragment = inFragments };
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create }.ToByteArray());
        List<WatchEvent> events = [];
        while (events.Count < 2 * Keys && await watch.ResponseStream.MoveNext())
        {
            events.AddRange(watch.ResponseStream.Current.Events);
        }

        Assert.Equal(Enumerable.Range(0, Keys).Select(key => $"{key}"), events[..Keys].Select(put => put.Kv.Key.ToStringUtf8()));
        Assert.Equal(Keys * ValueBytes, events[Keys..].Sum(deletion => deletion.PrevKv.Value.Length));
        Assert.Equal(inFragments, watch.ResponseStream.Current.Events.Count < Keys);
    }

    private static async Task<T> CallAsync<T>(CallInvoker calls, string name, IMessage request, MessageParser<T> parser)
        where T : class, IMessage<T> =>
        await calls.AsyncUnaryCall(MethodOf(MethodType.Unary, "KV", name, parser), null, default, request.ToByteArray());

    private static Method<byte[], T> MethodOf<T>(MethodType type, string service, string name, MessageParser<T> parser)
        where T : IMessage<T> =>
        new(type, $"etcdserverpb.{service}", name, new(bytes => bytes, bytes => bytes), new(each => each.ToByteArray(), parser.ParseFrom));
}
