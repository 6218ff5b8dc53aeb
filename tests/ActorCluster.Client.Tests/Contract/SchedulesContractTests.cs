using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class SchedulesContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    private static readonly DateTimeOffset Later = new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory, BothTransports]
    public async Task A_schedule_is_put_listed_paused_triggered_and_deleted(Transport transport)
    {
        var (cluster, order) = (Over(transport), new Order($"{Name}/tea", 3));
        var definition = new ScheduleDefinition(ScheduleTarget.Saga("order", order))
        {
            Cron = "0 9 * * *",
            TimeZone = "Asia/Tokyo",
            StartAt = Later,
            Overlap = ScheduleOverlap.Wait,
            Missed = MissedRuns.All,
        };

        var put = await cluster.Schedules.PutAsync(Name, definition);

        Assert.Equal(definition, put.Definition with { Target = definition.Target });
        Assert.Equal((Later, 9, transport == Transport.Network ? "root" : null), (put.Next[0], put.Next[0].Hour, put.Owner));
        Assert.Equal(Later.AddDays(29), (await cluster.Schedules.GetAsync(Name, next: 30))!.Next[^1]);
        Assert.Empty((await cluster.Schedules.PauseAsync(Name)).Next);
        Assert.Equal(ScheduleStatus.Paused, (await cluster.Schedules.PutAsync(Name, put.Definition)).Status);
        var id = await cluster.Schedules.TriggerAsync(Name);
        Assert.Equal(order, (await cluster.Sagas.GetAsync(id))!.InputAs<Order>());
        Assert.Equal(ScheduleStatus.Active, (await cluster.Schedules.ResumeAsync(Name)).Status);
        await using var listed = cluster.Schedules.ListAsync(Name).GetAsyncEnumerator();
        Assert.Equal(id, (await NextAsync(listed)).Recent.Single().RunId);
        var table = await cluster.QueryAsync($"select kind, target, runs, last_outcome from _schedules where name = '{Name}'");
        Assert.Equal("saga order 1 triggered", string.Join(' ', table.Rows.Single()));
        Assert.Equal((true, false), (await cluster.Schedules.DeleteAsync(Name), await cluster.Schedules.DeleteAsync(Name)));
        Assert.Null(await cluster.Schedules.GetAsync(Name));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => cluster.Schedules.TriggerAsync(Name));
    }

    [Fact]
    public async Task A_definition_that_cannot_work_is_refused_with_its_cause()
    {
        var daily = new ScheduleDefinition(ScheduleTarget.Event(Name)) { Cron = "@daily" };
        (ScheduleDefinition, string)[] wrong =
        [
            (daily with { Cron = "0 25 * * *" }, "'0 25 * * *'"), (daily with { TimeZone = "Berlin" }, "'Berlin'"),
            (daily with { Cron = null }, "either cron or every"), (daily with { Every = TimeSpan.FromDays(1) }, "either cron or every"),
            (daily with { Cron = null, Every = TimeSpan.Zero }, "from 1 second"),
            (daily with { Overlap = ScheduleOverlap.Skip }, "overlap"),
            (daily with { StartAt = Later, EndAt = Later.AddDays(-1) }, "endAt"),
            (daily with { Target = ScheduleTarget.Event("a b") }, "'a b'"),
            (daily with { Target = ScheduleTarget.Saga("none") }, "no saga definition 'none'"),
            (daily with { Target = ScheduleTarget.Saga("order", new { total = "many" }) }, "cannot be started"),
            (daily with { Target = ScheduleTarget.Event(Name, data: new string('x', 70_000)) }, "65536 bytes"),
        ];
        foreach (var (definition, cause) in wrong)
        {
            var put = Over(Transport.Network).Schedules.PutAsync(Name, definition);
            Assert.Contains(cause, (await Assert.ThrowsAsync<ActorClusterException>(() => put)).Message);
        }
    }

    [Fact]
    public async Task A_schedule_does_only_what_its_owner_may_do_at_each_occurrence()
    {
        var root = Over(Transport.Network);
        await root.Auth.AddUserAsync(Name, "pw");
        await root.Auth.AddRoleAsync(Name);
        await root.Auth.GrantRoleAsync(Name, Name);
        await GrantAsync($"+schedules/{Name}");
        await GrantAsync($"+topics/{Name}");
        await using var services = new ServiceCollection().AddLogging()
            .AddActorClusterClient($"{Fixture.Anonymous};User={Name};Password=pw").BuildServiceProvider();
        var user = services.GetRequiredService<IActorCluster>();
        await user.Schedules.PutAsync(Name, new(ScheduleTarget.Event(Name)) { Every = TimeSpan.FromSeconds(1) });
        await UntilAsync(schedule => schedule.Runs > 0);

        await root.Auth.RevokePermissionAsync(Name, $"+topics/{Name}");

        var failing = await UntilAsync(schedule => schedule.Status == ScheduleStatus.Failing);
        Assert.Equal($"{Name} needs write permission for '+topics/{Name}'", failing.Problem);
        await AssertRefusedAsync(ErrorCodes.PermissionDenied, () => user.Schedules.TriggerAsync(Name));
        Assert.Equal(failing.Runs, Fixture.Node.Replica.View.Counts!.LastOffsetOf(Name).Value);
        await root.Schedules.DeleteAsync(Name);

        Task GrantAsync(string key) => root.Auth.GrantPermissionAsync(Name, new RolePermission(PermittedAccess.ReadWrite, key));

        Task<Schedule> UntilAsync(Func<Schedule, bool> holds) => Eventually.GetAsync(
            "the schedule is as expected", async () => await root.Schedules.GetAsync(Name) is { } found && holds(found) ? found : null);
    }
}
