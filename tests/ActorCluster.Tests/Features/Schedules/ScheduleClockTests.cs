using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Schedules;

/// <summary>Schedules in a real node whose clock the test moves.</summary>
[Long]
public sealed class ScheduleClockTests : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private ActorClusterTestHost _host = null!;

    private ISchedulesClient Schedules => _host.Cluster.Schedules;

    public async Task InitializeAsync()
    {
        var slow = SagaDefinition.Named("slow").Sleep("work", 1.5 * Hour);
        _host = await ActorClusterTestHost.StartAsync(
            services => services.AddActorCluster(node => node.AddSaga(slow)), new DateTimeOffset(2025, 10, 24, 12, 10, 0, TimeSpan.Zero));
        _host.Clock.BlockedAfter = TimeSpan.MaxValue;
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task A_nightly_saga_starts_once_in_the_night_whose_hour_repeats()
    {
        await Schedules.PutAsync("n", new(ScheduleTarget.Saga("slow")) { Cron = "30 2 * * *", TimeZone = "Europe/Berlin" });
        await _host.Clock.AdvanceAsync(72 * Hour);
        var sagas = await _host.Cluster.QueryAsync("select id from _sagas where status = 'completed' order by id");
        Assert.Equal(["n:20251025T003000Z", "n:20251026T003000Z", "n:20251027T013000Z"], sagas.Rows.Select(row => $"{row[0]}"));
    }

    [Theory]
    [InlineData(ScheduleOverlap.Allow, "Started 13, Started 14, Started 15, Started 16")]
    [InlineData(ScheduleOverlap.Skip, "Started 13, Skipped 14, Started 15, Skipped 16")]
    [InlineData(ScheduleOverlap.Wait, "Started 13, Started 14, Started 15")]
    public async Task A_run_that_is_longer_than_its_interval_meets_the_overlap_policy(ScheduleOverlap overlap, string history)
    {
        var missed = overlap == ScheduleOverlap.Wait ? MissedRuns.All : MissedRuns.Once;
        await Schedules.PutAsync("h", new(ScheduleTarget.Saga("slow")) { Every = Hour, Overlap = overlap, Missed = missed });
        await _host.Clock.AdvanceAsync(4 * Hour);
        var runs = (await Schedules.GetAsync("h"))!.Recent.Reverse().Select(run => $"{run.Outcome} {run.ScheduledAt.Hour}");
        Assert.Equal(history, string.Join(", ", runs));
    }

    [Fact]
    public async Task A_workflow_that_has_not_ended_makes_the_next_occurrence_be_skipped()
    {
        await Schedules.PutAsync("h", new(ScheduleTarget.Workflow("w", "text", "v2")) { Every = Hour, Overlap = ScheduleOverlap.Skip });
        await _host.Clock.AdvanceAsync(2 * Hour);
        await _host.Services.GetRequiredService<ClusterNode>().Replica.WorkflowService
            .ExecuteAsync(new Core.Workflows.TerminateWorkflow("h:20251024T130000Z", null), default);
        await _host.Clock.AdvanceAsync(Hour);
        var found = await _host.Cluster.QueryAsync("select id, name, version, status from _workflows order by id");
        Assert.Equal(
            ["h:20251024T130000Z w v2 terminated", "h:20251024T150000Z w v2 pending"], found.Rows.Select(row => string.Join(' ', row)));
    }

    [Fact]
    public async Task The_clock_waits_until_scheduled_events_have_started_their_workflows()
    {
        await _host.Cluster.WorkflowSubscriptions.PutAsync(new("ticks", "g", "w"));
        await Schedules.PutAsync("h", new(ScheduleTarget.Event("ticks")) { Every = Hour });
        await _host.Clock.AdvanceAsync(3 * Hour);
        var found = await _host.Cluster.QueryAsync("select id, substr(created_at, 12, 5) from _workflows order by id");
        Assert.Equal(["ticks:g:1 13:00", "ticks:g:2 14:00", "ticks:g:3 15:00"], found.Rows.Select(row => string.Join(' ', row)));
    }

    [Fact]
    public async Task An_occurrence_whose_ID_is_taken_fails_and_the_next_one_fires()
    {
        await _host.Cluster.Sagas.StartAsync("slow", id: "h:20251024T130000Z");
        await Schedules.PutAsync("h", new(ScheduleTarget.Saga("slow")) { Every = Hour, EndAt = _host.Clock.Now + (2 * Hour) });
        await _host.Clock.AdvanceAsync(Hour);
        var failing = (await Schedules.GetAsync("h"))!;
        Assert.Equal((ScheduleStatus.Failing, "saga 'h:20251024T130000Z' exists already"), (failing.Status, failing.Problem));
        await _host.Clock.AdvanceAsync(2 * Hour);
        var ended = (await Schedules.GetAsync("h"))!;
        Assert.Equal((ScheduleStatus.Ended, 1, 0), (ended.Status, ended.Runs, ended.Next.Count));
    }
}
