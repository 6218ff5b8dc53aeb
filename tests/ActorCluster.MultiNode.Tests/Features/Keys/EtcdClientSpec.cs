using ActorCluster.Server.Nodes;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

/// <summary>A .NET program that uses an etcd client, against every node.</summary>
public sealed class EtcdClientSpec(SteadyCluster shared) : IClassFixture<SteadyCluster>
{
    [Fact]
    public async Task PutGetDeleteAndTransactionsWorkAtEveryNode()
    {
        foreach (var node in shared.Cluster.Nodes)
        {
            using var client = Connect(node.Client);
            var first = await client.PutAsync("a", "1");
            var second = await client.PutAsync("ab", "2");
            Assert.Equal(first.Header.Revision + 1, second.Header.Revision);
            Assert.Equal("1", await client.GetValAsync("a"));
            Assert.Equal(["a=1", "ab=2"], (await client.GetRangeAsync("a")).Kvs.Select(Text));

            var done = await client.TransactionAsync(PutIfValueIs("1"));
            Assert.True(done.Succeeded);
            Assert.Equal(["a=3"], done.Responses[1].ResponseRange.Kvs.Select(Text));
            var refused = await client.TransactionAsync(PutIfValueIs("1"));
            Assert.False(refused.Succeeded);
            Assert.Equal(["a=3"], refused.Responses[0].ResponseRange.Kvs.Select(Text));

            Assert.Equal(2, (await client.DeleteRangeAsync("a")).Deleted);
            Assert.Equal("", await client.GetValAsync("a"));
        }
    }

    [Fact]
    public async Task StatusAndMembersAreSeenFromEveryNode()
    {
        foreach (var node in shared.Cluster.Nodes)
        {
            using var client = Connect(node.Client);
            var members = (await client.MemberListAsync(new MemberListRequest())).Members;
            Assert.Equal(["n1", "n2", "n3"], members.Select(member => member.Name).Order());
            var status = await client.StatusAsync(new StatusRequest());
            Assert.Equal(node.Name, members.Single(member => member.ID == status.Header.MemberId).Name);
            Assert.Contains(members, member => member.ID == status.Leader);
        }
    }

    [Fact]
    public async Task LeadershipMovesToTheMemberThatIsNamed()
    {
        var leader = await shared.Cluster.LeaderAsync();
        using var client = Connect(leader.Client);
        var follower = (await client.MemberListAsync(new MemberListRequest())).Members.First(member => member.Name != leader.Name);

        await client.MoveLeaderAsync(new MoveLeaderRequest { TargetID = follower.ID });

        Assert.Equal(follower.Name, (await shared.Cluster.LeaderAsync()).Name);
    }

    [Fact]
    public async Task AMemberIsAddedAndRemoved()
    {
        var remoting = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
        using var client = Connect(shared.Cluster.Nodes[0].Client);

        var added = await client.MemberAddAsync(new MemberAddRequest { IsLearner = true, PeerURLs = { remoting } });
        await client.GetValAsync("any"); // Members are listed by a local read.
        var found = (await client.MemberListAsync(new MemberListRequest())).Members.Single(member => member.ID == added.Member.ID);
        await client.MemberRemoveAsync(new MemberRemoveRequest { ID = added.Member.ID });
        await client.GetValAsync("any");

        Assert.Equal((remoting, true, ""), (Assert.Single(found.PeerURLs), found.IsLearner, found.Name));
        Assert.Equal(3, (await client.MemberListAsync(new MemberListRequest())).Members.Count);
        var unknown = await Assert.ThrowsAsync<RpcException>(() => client.MemberRemoveAsync(new MemberRemoveRequest { ID = 77 }));
        Assert.Equal((StatusCode.NotFound, "etcdserver: member not found"), (unknown.StatusCode, unknown.Status.Detail));
    }

    private static EtcdClient Connect(string endpoint) =>
        new($"http://{endpoint}", configureChannelOptions: options => options.Credentials = ChannelCredentials.Insecure);

    private static string Text(Mvccpb.KeyValue pair) => $"{pair.Key.ToStringUtf8()}={pair.Value.ToStringUtf8()}";

    private static TxnRequest PutIfValueIs(string value)
    {
        var key = ByteString.CopyFromUtf8("a");
        var get = new RequestOp { RequestRange = new RangeRequest { Key = key } };
        return new TxnRequest
        {
            Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Value, Value = ByteString.CopyFromUtf8(value) } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Value = ByteString.CopyFromUtf8("3") } }, get },
            Failure = { get },
        };
    }
}
