using Etcdserverpb;
using Grpc.Core;
using Xunit;
using static Etcdserverpb.AlarmRequest.Types;

namespace ActorCluster.MultiNode.Tests.Grpc;

[Long]
public sealed class QuotaTests
{
    [Fact]
    public async Task The_alarm_of_the_quota_ends_by_itself_and_that_of_a_client_when_it_is_cleared()
    {
        await using var cluster = await LocalCluster.StartAsync("actorcluster.keys.quota-bytes = 100KiB");
        using var calls = new EtcdCalls(cluster.Nodes[0].Client);
        await calls.PutAsync("large", new string('x', 200_000));
        await AssertFullAsync(calls);
        var deleted = await calls.Kv.DeleteRangeAsync(new() { Key = EtcdCalls.Bytes("large") });
        await calls.Kv.CompactAsync(new() { Revision = deleted.Header.Revision });
        Assert.Empty((await calls.Maintenance.AlarmAsync(new())).Alarms);
        await calls.PutAsync("small");

        await calls.Maintenance.AlarmAsync(new() { Action = AlarmAction.Activate, Alarm = AlarmType.Nospace });
        await AssertFullAsync(calls);
        Assert.Single((await calls.Maintenance.AlarmAsync(new() { Action = AlarmAction.Deactivate, Alarm = AlarmType.Nospace })).Alarms);
        await calls.PutAsync("small");
    }

    private static async Task AssertFullAsync(EtcdCalls calls)
    {
        Assert.Equal(AlarmType.Nospace, Assert.Single((await calls.Maintenance.AlarmAsync(new())).Alarms).Alarm);
        var refusal = (await Assert.ThrowsAsync<RpcException>(() => calls.PutAsync("small"))).Status;
        Assert.Equal((StatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded"), (refusal.StatusCode, refusal.Detail));
    }
}
