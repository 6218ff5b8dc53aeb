using ActorCluster.MultiNode.Tests.Access;
using Etcdserverpb;
using Grpc.Core;
using Xunit;
using static ActorCluster.MultiNode.Tests.Grpc.EtcdCalls;

namespace ActorCluster.MultiNode.Tests.Grpc;

public sealed class CompressedCallTests
{
    [Fact]
    public async Task A_call_in_gzip_is_served_up_to_the_limit_with_and_without_logins()
    {
        await using var served = await ServedNode.AloneAsync();
        using var calls = new EtcdCalls(served.Client);
        Metadata metadata = [new("grpc-internal-encoding-request", "gzip")];
        await CheckAsync('a');
        await served.Node.EnableAuthAsync();
        var bomb = new RangeRequest { Key = Bytes(new string('x', 3_000_000)) };
        var unread = await Assert.ThrowsAsync<RpcException>(async () => await calls.Kv.RangeAsync(bomb, metadata));
        Assert.Equal("etcdserver: user name is empty", unread.Status.Detail);
        metadata.Add("token", served.Node.TokenOf("root"));
        await CheckAsync('b');

        async Task CheckAsync(char letter)
        {
            var put = new PutRequest { Key = Bytes("k"), Value = Bytes(new string(letter, 100_000)) };
            await calls.Kv.PutAsync(put, metadata);
            Assert.Equal(put.Value, (await calls.Kv.RangeAsync(new() { Key = put.Key }, metadata)).Kvs.Single().Value);
            Assert.Equal(-1, (await calls.Leases.LeaseTimeToLiveAsync(new() { ID = 404 }, metadata)).TTL);
            var large = new RangeRequest { Key = Bytes(new string(letter, 3_000_000)) };
            var refusal = await Assert.ThrowsAsync<RpcException>(async () => await calls.Kv.RangeAsync(large, metadata));
            Assert.Equal("etcdserver: request is too large", refusal.Status.Detail);
        }
    }
}
