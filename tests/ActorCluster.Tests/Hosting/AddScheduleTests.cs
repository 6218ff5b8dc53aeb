using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class AddScheduleTests
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    private static readonly ScheduleDefinition Nightly =
        new(ScheduledWorkflow.Of<Report>().With(new Period(7))) { Cron = "30 2 * * *", TimeZone = "Europe/Berlin" };

    private readonly RecordedLog _log = new();

    [Fact]
    public async Task Two_instances_fire_each_occurrence_once_and_keep_a_pause()
    {
        await using var host = await StartAsync(Nightly);
        using var second = await JoinAsync(host.Cluster, Nightly);

        await host.Clock.AdvanceAsync(TimeSpan.FromDays(2));
        await host.Cluster.Schedules.PauseAsync("nightly");
        using var third = await JoinAsync(host.Cluster, Nightly);
        await host.Clock.AdvanceAsync(TimeSpan.FromDays(2));

        var runs = host.Services.GetRequiredService<DurableTaskClient>().GetAllInstancesAsync(new(FetchInputsAndOutputs: true));
        Assert.Equal(["7", "7"], await runs.Select(run => run.SerializedOutput).ToListAsync());
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host.Services)).Status);
        Assert.DoesNotContain(_log.Lines, line => line.Contains("nightly"));
    }

    [Fact]
    public async Task A_schedule_that_has_disappeared_comes_back()
    {
        await using var host = await StartAsync(Nightly);
        Assert.True(await host.Cluster.Schedules.DeleteAsync("nightly"));

        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(2));

        await Eventually.HoldsAsync("it is back", async () => await host.Cluster.Schedules.GetAsync("nightly") is not null);
    }

    [Fact]
    public async Task The_last_start_decides_and_the_other_instance_reports_that()
    {
        await using var host = await StartAsync(Nightly);
        using var next = await JoinAsync(host.Cluster, Nightly with { Target = ScheduledWorkflow.Of<Report>().With(new Period(8)) });

        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(2));

        await _log.WaitForAsync("has replaced its definition");
        Assert.Contains("8", $"{(await host.Cluster.Schedules.GetAsync("nightly"))!.Definition.Target.Input}", StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Degraded, (await HealthAsync(host.Services)).Status);
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(next.Services)).Status);
    }

    [Theory]
    [InlineData("61 2 * * *", null, "61")]
    [InlineData("30 2 * * *", "Europe/Berln", "Europe/Berln")]
    public void A_typo_fails_the_registration_before_any_node_starts(string cron, string? zone, string named)
    {
        var refusal = Assert.Throws<InvalidOperationException>(
            () => new ServiceCollection().AddSchedule("nightly", Nightly with { Cron = cron, TimeZone = zone }));

        Assert.StartsWith("schedule 'nightly' is invalid", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(named, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_definition_that_the_cluster_refuses_fails_the_start()
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(Nightly with { Cron = null, TimeZone = null }));

        Assert.StartsWith("schedule 'nightly' is invalid", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("cron", refusal.Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void A_name_is_registered_once() => Assert.Throws<InvalidOperationException>(
        () => new ServiceCollection().AddSchedule("nightly", Nightly).AddSchedule("nightly", Nightly));

    [Fact]
    public async Task A_host_starts_before_its_cluster_and_puts_the_schedule_later()
    {
        var address = $"127.0.0.1:{LocalCluster.FreePorts(1)[0]}";
        using var early = await new HostBuilder().ConfigureServices(services => services.AddActorClusterService("reports")
            .AddActorClusterClient($"Endpoints={address};RetryFor=00:00:00.1").AddSchedule("nightly", Nightly)).StartAsync();
        Assert.Equal(HealthStatus.Degraded, (await HealthAsync(early.Services)).Status);

        var folder = Directory.CreateTempSubdirectory("actorcluster-schedule-");
        using (var node = await new HostBuilder().ConfigureServices(services => services.AddActorCluster(options => options.Hocon = $$"""
            actorcluster.data-directory = {{HoconWriter.Quote(folder.FullName)}}
            actorcluster.members.n1 { client = "{{address}}", http = "127.0.0.1:0", remoting = "127.0.0.1:0" }
            """)).StartAsync())
        {
            await Eventually.HoldsAsync("it is healthy", async () => (await HealthAsync(early.Services)).Status == HealthStatus.Healthy);
            Assert.NotNull(await node.Services.GetRequiredService<IActorCluster>().Schedules.GetAsync("nightly"));
            await early.StopAsync();
            await node.StopAsync();
        }

        folder.Delete(recursive: true);
    }

    private static async Task<HealthReportEntry> HealthAsync(IServiceProvider services) =>
        (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries[ActorClusterScheduleServices.HealthCheck];

    private static Task<IHost> JoinAsync(IActorCluster cluster, ScheduleDefinition definition) =>
        new HostBuilder().ConfigureServices(services => services.AddActorClusterService("reports")
            .AddSingleton(cluster).AddSchedule("nightly", definition)).StartAsync();

    private Task<ActorClusterTestHost> StartAsync(ScheduleDefinition definition) => ActorClusterTestHost.StartAsync(
        services => services.AddSingleton<ILoggerProvider>(_log).AddActorClusterService("reports")
            .AddSchedule("nightly", definition).AddWorkflows(tasks => tasks.AddOrchestrator<Report>()),
        Noon);

    public sealed record Period(int Days);

    public sealed class Report : TaskOrchestrator<Period, int>
    {
        public override Task<int> RunAsync(TaskOrchestrationContext context, Period input) => Task.FromResult(input.Days);
    }
}
