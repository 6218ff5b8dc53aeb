using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>The cluster neither guesses a result or a weekday, nor drops a run that is due.</summary>
public sealed class AmbiguityTests : ServiceDeployments
{
    [Fact]
    public async Task An_activity_is_skipped_only_with_a_stated_result()
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.CallActivityAsync("notify");
            return await context.CallActivityAsync<decimal>("price");
        }));
        await StartAsync();

        foreach (var result in new[] { "null", "9.5" })
        {
            await Clock.SettleAsync();
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => SkipWithAsync(""));
            Assert.Contains("needs a result to be skipped", refusal.Message);
            await SkipWithAsync(result);
        }

        Assert.Equal(9.5m, (await EndAsync()).ReadOutputAs<decimal>());

        Task SkipWithAsync(string result) => ((ActorClusterClient)Cluster).Calls.SendAsync(
            new ApiRequest(HttpMethod.Post, "/v1/workflows/a/skip", Encoding.UTF8.GetBytes(result)), Repetition.Idempotent, default);
    }

    [Fact]
    public async Task A_cron_text_of_Quartz_with_numbered_weekdays_is_refused()
    {
        foreach (var cron in new[] { "0 0 9 ? * 2-6", "0 0 9 ? * 6L", "0 0 9 ? * 6#3", "0 0 9 ? * MON,6" })
        {
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => Cluster.Schedules.PutAsync("s", Ticks(cron)));
            Assert.Contains("Name the days", refusal.Message);
        }

        foreach (var cron in new[] { "0 0 9 ? * MON-FRI", "0 0 9 ? * FRI#3", "0 0 9 * * 1-5", "0 9 * * 1-5", "0 0 9 1 * ?" })
        {
            await Cluster.Schedules.PutAsync("s", Ticks(cron));
        }

        var failure = await Record.ExceptionAsync(() =>
            DeployServiceAsync(_ => { }, configure: worker => worker.Services.AddSchedule("workdays", Ticks("0 0 9 ? * 2-6"))));
        Assert.Contains("Name the days", failure.Message);

        static ScheduleDefinition Ticks(string cron) => new(ScheduleTarget.Event("ticks")) { Cron = cron };
    }

    [Fact]
    [Long]
    public async Task A_schedule_keeps_its_waiting_runs_when_its_times_change()
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", context =>
            context.InstanceId.EndsWith("T010000Z") ? context.CreateTimer(TimeSpan.FromHours(5), default) : Task.CompletedTask));
        var midnight = new DateTimeOffset(Clock.Now.UtcDateTime.Date.AddDays(1));
        await Clock.AdvanceAsync(midnight.AddMinutes(30) - Clock.Now);
        var hourly = new ScheduleDefinition(ScheduleTarget.Workflow("flow"))
        {
            Cron = "0 * * * *",
            Overlap = ScheduleOverlap.Wait,
            Missed = MissedRuns.All,
        };
        await Cluster.Schedules.PutAsync("bills", hourly);

        await Clock.AdvanceAsync(TimeSpan.FromHours(3));
        await Cluster.Schedules.PutAsync("bills", hourly with { Cron = "15 * * * *" });
        await Clock.AdvanceAsync(TimeSpan.FromHours(1));
        await Cluster.Schedules.PutAsync("bills", hourly with { Cron = "45 * * * *" });
        await Clock.AdvanceAsync(TimeSpan.FromHours(2.5));

        var runs = (await Cluster.Schedules.GetAsync("bills"))!.Recent.Reverse().Select(run => $"{run.ScheduledAt.UtcDateTime:HHmm}");
        Assert.Equal(["0100", "0200", "0300", "0415", "0445", "0545", "0645"], runs);
    }
}
