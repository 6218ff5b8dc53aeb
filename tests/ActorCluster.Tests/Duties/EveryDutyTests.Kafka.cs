using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Apis;
using Xunit;
using static ActorCluster.Tests.Duties.RouteNode;

namespace ActorCluster.Tests.Duties;

public sealed partial class EveryDutyTests
{
    [Fact]
    public void Every_API_of_Kafka_has_a_case() => Assert.Equal(
        ApiTable.Versions.Apis.Select(api => api.Key).Order(),
        KafkaCase.All.Concat(KafkaCase.LoginOf(Root)).Select(sample => sample.Key).Order());

    [Fact]
    public async Task Kafka_acts_on_the_default_space_of_its_user_and_obeys_its_quota()
    {
        await using var served = await StartAsync();
        var untouched = await served.ContentAsync(null);
        await SendToNamedSpaceAsync(served, Root);
        await AssertApisRefusedAsync(served, Named, null, "", () => Task.CompletedTask);
        await served.RequireAsync("DELETE /v1/topics/{topic=new}", space: Named);
        await AssertApisRefusedAsync(served, Named, Effect.Data, "quota of 10000 bytes", served.FillQuotaAsync);

        await served.RequireAsync("/etcdserverpb.Auth/UserRevokeRole", $"{{name:'root',role:'+default-space/{Named}'}}");
        Assert.Equal(untouched, await served.ContentAsync(null));
    }

    [Fact]
    public async Task A_low_disk_refuses_the_costliest_APIs_of_Kafka_first()
    {
        await using var served = await StartAsync();
        foreach (var (freeMiB, firstRefused) in new[] { (100, Effect.Data), (200, Effect.Bulk) })
        {
            served.ShowDisk(freeMiB: 4000);
            await AssertApisRefusedAsync(served, null, firstRefused, "disk is nearly full", () =>
            {
                served.ShowDisk(freeMiB);
                return Task.CompletedTask;
            });
        }
    }

    [Fact]
    public async Task Kafka_lets_no_user_into_a_space_in_which_the_user_has_no_permission()
    {
        await using var served = await StartAsync();
        await SendToNamedSpaceAsync(served, "ann", "eve");

        using var stranger = new KafkaCalls(served.KafkaPort);
        await stranger.SendAsync(KafkaCase.LoginOf("eve")[0]);
        var login = await stranger.SendAsync(KafkaCase.LoginOf("eve")[1]);
        Assert.Equal((int)KafkaError.SaslAuthenticationFailed, login.Status);
        Assert.Contains("eve has no permission in space", login.Text);
        await Assert.ThrowsAnyAsync<IOException>(() => stranger.SendAsync(KafkaCase.Produce));

        using var former = await ConnectAsync(served, KafkaCase.LoginOf("ann"));
        await served.RequireAsync("/etcdserverpb.Auth/UserRevokeRole", "{name:'ann',role:'ann'}");
        await Assert.ThrowsAnyAsync<IOException>(() => former.SendAsync(KafkaCase.Produce));
    }

    private static async Task SendToNamedSpaceAsync(RouteNode served, params string[] users)
    {
        await served.RequireAsync("/etcdserverpb.Auth/RoleAdd", $"{{name:'+default-space/{Named}'}}");
        foreach (var user in users)
        {
            await served.RequireAsync("/etcdserverpb.Auth/UserGrantRole", $"{{user:'{user}',role:'+default-space/{Named}'}}");
        }
    }

    private static async Task<KafkaCalls> ConnectAsync(RouteNode served, IEnumerable<KafkaCase> first)
    {
        var calls = new KafkaCalls(served.KafkaPort);
        foreach (var sample in first)
        {
            var reply = await calls.SendAsync(sample);
            Assert.True(reply.Status == 0, $"{sample}: {reply}");
        }

        return calls;
    }

    private async Task AssertApisRefusedAsync(RouteNode served, string? space, Effect? firstRefused, string cause, Func<Task> fill)
    {
        using var calls = await ConnectAsync(served, [.. KafkaCase.LoginOf(Root), .. KafkaCase.Preparation]);
        await fill();
        var before = await served.ContentAsync(space);
        foreach (var sample in KafkaCase.All.Where(sample => sample.Effect >= firstRefused))
        {
            var reply = await calls.SendAsync(sample);
            Expect(reply.Status == (int)KafkaError.PolicyViolation && reply.Text.Contains(cause), sample, cause, reply);
        }

        var after = await served.ContentAsync(space);
        foreach (var sample in KafkaCase.All.Where(sample => firstRefused is null || sample.Effect < firstRefused))
        {
            var last = served.ReplicaOf(space).Status().Last;
            var reply = await calls.SendAsync(sample);
            await served.ReplicaOf(space).CatchUpAsync(Consistency.Linearizable, default);
            var isLogged = sample.Effect < Effect.Writes || served.ReplicaOf(space).Status().Last != last;
            Expect(reply.Status == 0 && isLogged, sample, "a success in its space", reply);
        }

        AssertNoMistakes();
        Assert.Equal(before, after);
    }
}
