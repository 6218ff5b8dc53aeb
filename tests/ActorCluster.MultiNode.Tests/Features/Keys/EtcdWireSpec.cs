using System.Text;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

/// <summary>What programs in Go, C# and JavaScript rely on in the answers of etcd, beyond what etcdctl looks at.</summary>
[Collection(nameof(SteadyCluster))]
public sealed class EtcdWireSpec(SteadyCluster shared)
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("wire");

    [Fact]
    public async Task AnswersInsideATransactionHaveHeadersWithTheRevision()
    {
        using var client = new GrpcClient(shared.Cluster.Nodes[0].Client);
        var answer = await TxnAsync(client, new RequestOp { RequestPut = new PutRequest { Key = Key } }, new RequestOp { RequestRange = new RangeRequest { Key = Key } });

        Assert.Equal(answer.Header.Revision, answer.Responses[0].ResponsePut.Header.Revision);
        Assert.Equal(answer.Header.Revision, answer.Responses[1].ResponseRange.Header.Revision);
    }

    [Fact]
    public async Task AnAnswerBeforeTheFirstChangeHasTheRevisionBeforeTheTransaction()
    {
        using var client = new GrpcClient(shared.Cluster.Nodes[0].Client);
        var read = new RequestOp { RequestRange = new RangeRequest { Key = Key } };
        var deleteNothing = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("none") } };
        var inner = new TxnRequest { Success = { read, new RequestOp { RequestPut = new PutRequest { Key = Key } } } };

        var answer = await TxnAsync(client, read, deleteNothing, new RequestOp { RequestTxn = inner }, deleteNothing, read);

        var (before, after) = (answer.Header.Revision - 1, answer.Header.Revision);
        var inside = answer.Responses[2].ResponseTxn.Responses;
        Assert.Equal(
            [before, before, before, after, after, after],
            [
                answer.Responses[0].ResponseRange.Header.Revision, answer.Responses[1].ResponseDeleteRange.Header.Revision,
                inside[0].ResponseRange.Header.Revision, inside[1].ResponsePut.Header.Revision,
                answer.Responses[3].ResponseDeleteRange.Header.Revision, answer.Responses[4].ResponseRange.Header.Revision,
            ]);
    }

    [Fact]
    public async Task ATransactionThatOnlyReadsSeesTheLastWriteAndAddsNothingToTheLog()
    {
        var cluster = shared.Cluster;
        using var writer = new GrpcClient(cluster.Nodes[0].Client);
        using var reader = new GrpcClient(cluster.Nodes[1].Client);
        for (var i = 0; i < 10; i++)
        {
            var put = await TxnAsync(writer, new RequestOp { RequestPut = new PutRequest { Key = Key, Value = ByteString.CopyFromUtf8($"{i}") } });
            var read = await TxnAsync(reader, new RequestOp { RequestRange = new RangeRequest { Key = Key } });
            Assert.Equal($"{i}", read.Responses[0].ResponseRange.Kvs.Single().Value.ToStringUtf8());
            Assert.Equal(put.Header.Revision, read.Header.Revision);
        }

        // The shared cluster writes some entries of its own meanwhile.
        const ulong Reads = 50;
        var before = await StatusAsync(reader);
        for (var i = 0UL; i < Reads; i++)
        {
            await TxnAsync(reader, new RequestOp { RequestRange = new RangeRequest { Key = Key } });
        }

        Assert.InRange((await StatusAsync(reader)).RaftIndex, before.RaftIndex, before.RaftIndex + (Reads / 2));
    }

    [Fact]
    public async Task NoMemberHasAnAlarm()
    {
        using var client = new GrpcClient(shared.Cluster.Nodes[0].Client);
        var answer = await client.CallAsync("/etcdserverpb.Maintenance/Alarm", new AlarmRequest(), AlarmResponse.Parser, CancellationToken.None);
        Assert.Empty(answer.Alarms);
        Assert.NotEqual(0UL, answer.Header.MemberId);
    }

    /// <summary>Clients in JavaScript compare the header as it comes; others decode it.</summary>
    [Fact]
    public async Task AnErrorsTextIsEtcdsAndNotEscaped()
    {
        using var http = new HttpClient(new SocketsHttpHandler()) { DefaultRequestVersion = new Version(2, 0), DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{shared.Cluster.Nodes[0].Client}/etcdserverpb.KV/Put") { Content = new ByteArrayContent(new byte[5]) };
        request.Version = http.DefaultRequestVersion;
        request.VersionPolicy = http.DefaultVersionPolicy;
        request.Content.Headers.ContentType = new("application/grpc");
        using var response = await http.SendAsync(request);

        Assert.Equal("etcdserver: key is not provided", Assert.Single(response.Headers.GetValues("grpc-message")));
    }

    /// <summary>Clients tell errors apart by the whole text.</summary>
    [Fact]
    public async Task WhatEtcdHasATextForIsSaidWithThatTextAndTheRestIsADetail()
    {
        using var client = new GrpcClient(shared.Cluster.Nodes[0].Client);
        var put = new PutRequest { Key = Key, Lease = 7 };

        var lease = await Assert.ThrowsAsync<GrpcException>(() => client.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser, CancellationToken.None));
        var inside = await Assert.ThrowsAsync<GrpcException>(() => TxnAsync(client, new RequestOp { RequestPut = put }));
        var nothing = await Assert.ThrowsAsync<GrpcException>(() => TxnAsync(client, new RequestOp()));

        Assert.Equal((GrpcStatusCode.NotFound, "etcdserver: requested lease not found"), (lease.Code, lease.Message));
        Assert.Equal((lease.Code, lease.Message), (inside.Code, inside.Message));
        Assert.Equal((GrpcStatusCode.InvalidArgument, "etcdserver: key not found"), (nothing.Code, nothing.Message));
    }

    [FactNeeding("unix")]
    public async Task ATransferOfLeadershipThatFailsIsSaidWithEtcdsTexts()
    {
        var leader = await shared.Cluster.LeaderAsync();
        var follower = shared.Cluster.Nodes.First(node => node.Name != leader.Name);
        using var atLeader = new GrpcClient(leader.Client);
        using var atFollower = new GrpcClient(follower.Client);
        var toFollower = new MoveLeaderRequest { TargetID = (await StatusAsync(atFollower)).Header.MemberId };

        Assert.Equal((GrpcStatusCode.FailedPrecondition, "etcdserver: not leader"), await RefusalAsync(atFollower, new MoveLeaderRequest { TargetID = 77 }));
        Assert.Equal((GrpcStatusCode.FailedPrecondition, "etcdserver: bad leader transferee"), await RefusalAsync(atLeader, new MoveLeaderRequest { TargetID = 77 }));
        UnixSignal.Send(follower.Pid, UnixSignal.Stop);
        try
        {
            Assert.Equal((GrpcStatusCode.Unavailable, "etcdserver: request timed out"), await RefusalAsync(atLeader, toFollower));
        }
        finally
        {
            UnixSignal.Send(follower.Pid, UnixSignal.Continue);
            await shared.Cluster.WhenServingAsync();
        }
    }

    /// <summary>etcd's clients in Go send their endpoint as they were given it, or a list of all; from the second request on in short, from HPACK's dynamic table.</summary>
    [Theory]
    [InlineData("127.0.0.1:2379")]
    [InlineData("[::1]:2379")]
    [InlineData("http://127.0.0.1:2379")]
    [InlineData("#initially=[http://127.0.0.1:2379;127.0.0.1:22379]")]
    [InlineData("a:b")]
    [InlineData(":")]
    [InlineData("[")]
    [InlineData("")]
    public async Task AnyAuthorityIsTaken(string authority)
    {
        await using var connection = await RawHttp2.ConnectAsync(shared.Cluster.Nodes[0].Client);
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(RawHttp2.Headers, await connection.AskAsync("/etcdserverpb.Maintenance/Status", authority));
        }
    }

    private static async Task<(GrpcStatusCode Code, string Message)> RefusalAsync(GrpcClient client, MoveLeaderRequest request)
    {
        var refusal = await Assert.ThrowsAsync<GrpcException>(() =>
            client.CallAsync("/etcdserverpb.Maintenance/MoveLeader", request, MoveLeaderResponse.Parser, CancellationToken.None));
        return (refusal.Code, refusal.Message);
    }

    private static Task<TxnResponse> TxnAsync(GrpcClient client, params RequestOp[] operations) =>
        client.CallAsync("/etcdserverpb.KV/Txn", new TxnRequest { Success = { operations } }, TxnResponse.Parser, CancellationToken.None);

    private static Task<StatusResponse> StatusAsync(GrpcClient client) =>
        client.CallAsync("/etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser, CancellationToken.None);
}
