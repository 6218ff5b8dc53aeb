using Etcdserverpb;
using Grpc.Core;
using Xunit;
using static ActorCluster.MultiNode.Tests.Grpc.EtcdCalls;

namespace ActorCluster.MultiNode.Tests.Grpc;

public sealed class ReadingTransactionTests
{
    private static readonly TxnRequest Read = new() { Success = { new RequestOp { RequestRange = new() { Key = Bytes("a") } } } };

    [Fact]
    public async Task A_transaction_that_only_reads_takes_a_level_and_proves_it()
    {
        await using var node = await ServedNode.AloneAsync();
        using var calls = new EtcdCalls(node.Client);
        var next = await calls.PutAsync("a", "old") + 1;
        using var read = calls.Kv.TxnAsync(Read, [new(ReadHeaders.Consistency, "local"), new(ReadHeaders.MinRevision, $"{next}")]);
        var wrong = await Assert.ThrowsAsync<RpcException>(async () => await calls.Kv.TxnAsync(Read, [new(ReadHeaders.Consistency, "x")]));
        Assert.Equal(StatusCode.InvalidArgument, wrong.StatusCode);

        await calls.PutAsync("a", "new");
        Assert.Equal(Bytes("new"), (await read).Responses[0].ResponseRange.Kvs[0].Value);
        Assert.Equal("local", (await read.ResponseHeadersAsync).GetValue(ReadHeaders.Consistency));
    }
}
