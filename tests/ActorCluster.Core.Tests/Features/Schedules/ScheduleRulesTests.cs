using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.StateMachine;
using Xunit;

namespace ActorCluster.Core.Tests.Schedules;

/// <summary>The rules and the planner, with a schedule that fires at each full hour and was created at 9:30.</summary>
public sealed class ScheduleRulesTests
{
    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;
    private const long Created = (9 * Hour) + (30 * Minute);

    private static readonly ScheduleSpec Hourly = new(new("", EveryMs: Hour), new(ActionKind.Saga, "report", "{}"));

    private ReplicatedState _state = new();
    private long _everyMs = Hour;

    private StoredSchedule Stored => ((FoundSchedules)_state.Ask(new ScheduleQuery("s")).Result!).Schedules.Single();

    private string History => string.Join(", ", Stored.Recent.Reverse().Select(
        run => $"{run.Outcome} {run.ScheduledUnixMs / Hour}{(run.Count > 1 ? $" x{run.Count}" : "")}"));

    [Theory]
    [InlineData("Once", "Missed 11 x2, Started 12")]
    [InlineData("All", "Started 10, Started 11, Started 12")]
    [InlineData("Skip", "Missed 12 x3")]
    public void The_policy_decides_which_occurrences_of_an_outage_fire(string policy, string history)
    {
        Put(Hourly with { Missed = Enum.Parse<MissedPolicy>(policy) });
        RunAt(Created + (3 * Hour));
        Assert.Equal((history, 13 * Hour), (History, Stored.DueUnixMs));
    }

    [Fact]
    public void An_occurrence_within_the_grace_period_is_not_missed()
    {
        Put(Hourly with { Missed = MissedPolicy.Skip });
        RunAt((10 * Hour) + Minute);
        RunAt((11 * Hour) + Minute + 1);
        Assert.Equal(("Started 10, Missed 11", "s:19700101T100000Z"), (History, Stored.LastRunId));
    }

    [Fact]
    public void The_skips_behind_one_run_share_a_record()
    {
        Put(Hourly with { Overlap = OverlapPolicy.Skip });
        RunAt(10 * Hour);
        RunAt(11 * Hour, isRunning: true);
        RunAt(12 * Hour, isRunning: true);
        Assert.Equal("Started 10, Skipped 12 x2", History);
    }

    [Theory]
    [InlineData(Hour, 3)]
    [InlineData(Minute, 60)]
    public void A_run_that_costs_three_occurrences_and_an_hour_is_a_problem_until_the_next_run(long everyMs, int skips)
    {
        _everyMs = everyMs;
        Put(Hourly with { Overlap = OverlapPolicy.Skip });
        RunAt(((Created / everyMs) + 1) * everyMs);
        for (var skip = 0; skip < skips; skip++)
        {
            Assert.Equal(ScheduleState.Active, Stored.State);
            RunAt(Stored.DueUnixMs, isRunning: true);
        }

        Assert.Equal(ScheduleState.Failing, Stored.State);
        Assert.Contains($"'{Stored.LastRunId}' has not ended", Stored.Problem);
        RunAt(Stored.DueUnixMs);
        Assert.Equal((ScheduleState.Active, 2), (Stored.State, Stored.Runs));
    }

    [Theory]
    [InlineData("Allow", "Started 10, Started 11")]
    [InlineData("Skip", "Started 10, Skipped 11")]
    [InlineData("Wait", "Started 10")]
    public void The_policy_decides_what_happens_while_a_run_goes_on(string policy, string history)
    {
        Put(Hourly with { Overlap = Enum.Parse<OverlapPolicy>(policy) });
        RunAt(10 * Hour);
        RunAt(11 * Hour, isRunning: true);
        Assert.Equal(history, History);
        RunAt((11 * Hour) + (10 * Minute));
        Assert.Equal(policy == "Wait" ? "Started 10, Started 11" : history, History);
    }

    [Fact]
    public void A_second_decision_on_the_same_state_is_refused_with_its_event()
    {
        Put(Hourly);
        Operation[] firing = [Plan(10 * Hour), new Publish("t", [new("", "", "1"u8.ToArray())])];
        Assert.Null(Apply(10 * Hour, firing).Rejection);
        Assert.Equal(RejectionReason.Conflict, Apply(10 * Hour, firing).Rejection?.Reason);
        Assert.Equal((1, 1), (Stored.Runs, _state.Counts.LastOffsetOf("t").Value));
    }

    [Fact]
    public void A_decision_does_not_outlast_a_pause_or_a_new_schedule_of_the_same_name()
    {
        Put(Hourly);
        var outdated = Plan(10 * Hour);
        Apply(10 * Hour, new PauseSchedule("s", IsPaused: true));
        Assert.NotNull(Apply(10 * Hour, outdated).Rejection);
        Apply(10 * Hour, new DeleteSchedule("s"));
        Assert.NotNull(Apply(10 * Hour, outdated).Rejection);
        Put(Hourly);
        Assert.NotNull(Apply(10 * Hour, outdated).Rejection);
    }

    [Fact]
    public void A_repeated_put_keeps_missed_occurrences_and_new_times_begin_now()
    {
        Put(Hourly);
        Put(Hourly with { Action = new(ActionKind.Saga, "other") }, Created + Hour);
        RunAt(Created + Hour);
        Put(Hourly with { Timing = new("", EveryMs: Hour, EndUnixMs: 99 * Hour) }, Created + (2 * Hour));
        RunAt(Created + (2 * Hour));
        Assert.Equal("Started 10", History);
    }

    [Fact]
    public void The_occurrences_of_a_pause_never_fire_and_a_put_does_not_end_it()
    {
        Put(Hourly);
        Apply(Created, new PauseSchedule("s", IsPaused: true));
        Put(Hourly with { Missed = MissedPolicy.All });
        RunAt(Created + (2 * Hour));
        Assert.Equal(1, _state.Counts.Schedules[ScheduleState.Paused]);
        Apply(Created + (2 * Hour), new PauseSchedule("s", IsPaused: false));
        RunAt(12 * Hour);
        Assert.Equal(("Started 12", 0), (History, _state.Counts.Schedules[ScheduleState.Paused]));
    }

    [Fact]
    public void A_reset_of_the_time_lets_a_schedule_fire_again()
    {
        Put(Hourly);
        RunAt(9000 * Hour);
        Apply(11 * Hour, new ResetTime(11 * Hour));
        RunAt(12 * Hour);
        Assert.EndsWith("Started 9000, Started 12", History);
    }

    [Fact]
    public void A_reset_of_the_time_also_ends_a_hold_of_the_false_time()
    {
        Put(Hourly with { Overlap = OverlapPolicy.Wait, Missed = MissedPolicy.All });
        RunAt(9000 * Hour, isRunning: true);
        Apply(10 * Hour, new ResetTime(10 * Hour));
        RunAt(10 * Hour);
        Assert.Equal("Started 10", History);
    }

    [Fact]
    public void A_backup_has_the_schedule_its_timer_and_its_counts()
    {
        Put(Hourly with { Missed = MissedPolicy.All });
        RunAt(10 * Hour);
        using (var cursor = _state.BeginSnapshot())
        {
            var (bytes, loader) = (new List<byte>(), new StateLoader());
            while (cursor.Next() is { } block)
            {
                bytes.AddRange(block.Span);
            }

            for (ReadOnlyMemory<byte> rest = bytes.ToArray(); !loader.IsComplete;)
            {
                var next = rest[..loader.Needed];
                rest = rest[next.Length..];
                loader.Take(next);
            }

            _state = loader.State;
        }

        RunAt(11 * Hour);
        var totals = _state.Counts.Schedules;
        Assert.Equal(("Started 10, Started 11", 1, 2), (History, totals[ScheduleState.Active], totals[RunOutcome.Started]));
    }

    [Theory]
    [InlineData("", "", "a ab b")]
    [InlineData("a", "", "a ab")]
    [InlineData("a", "a", "ab")]
    [InlineData("a", "b", "")]
    [InlineData("b", "a", "b")]
    public void A_list_has_the_names_with_its_prefix_after_its_position(string prefix, string after, string names)
    {
        Apply(Created, [.. "b ab a".Split(' ').Select(name => new PutSchedule(name, Hourly, ""))]);
        var found = (FoundSchedules)_state.Ask(new SchedulesQuery(prefix, after, 10)).Result!;
        Assert.Equal(names, string.Join(' ', found.Schedules.Select(each => each.Name)));
    }

    [Fact]
    public void Every_operation_survives_its_coding_and_unknown_parts_are_refused()
    {
        var action = new ScheduleAction(ActionKind.Workflow, "n", "1") { EventType = "t", EventKey = "k", WorkflowVersion = "v" };
        ScheduleOperation[] all =
        [
            new PutSchedule("s", new(new("@daily", "UTC", 1, 2, 3), action, OverlapPolicy.Wait, MissedPolicy.Skip), "ada"),
            new DeleteSchedule("s"), new PauseSchedule("s", true), new PauseSchedule("s", false), new TriggerSchedule("s", "id"),
            new AdvanceSchedule("s", 1, 2), new AdvanceSchedule("s", 1, 2, new(RunOutcome.Missed, 3, "why", 4), "problem"),
        ];
        Assert.All(all, each =>
        {
            var bytes = ScheduleCoding.Encode(each);
            Assert.Equal(each, ScheduleCoding.Decode(bytes));
            Assert.Throws<FormatException>(() => ScheduleCoding.Decode((byte[])[.. bytes.Span, 0]));
            Assert.Throws<FormatException>(() => ScheduleCoding.Decode(bytes[..^1]));
        });
    }

    private void Put(ScheduleSpec spec, long nowUnixMs = Created) =>
        Assert.Null(Apply(nowUnixMs, new PutSchedule("s", spec, "")).Rejection);

    private AdvanceSchedule Plan(long nowUnixMs, bool isRunning = false) =>
        new SchedulePlanner(Stored, after => ((after / _everyMs) + 1) * _everyMs, nowUnixMs).Plan(isRunning);

    private void RunAt(long nowUnixMs, bool isRunning = false)
    {
        while (_state.Ask(new DueSchedulesQuery(nowUnixMs, 1)).Result is DueSchedules { Schedules: [_] })
        {
            Assert.Null(Apply(nowUnixMs, Plan(nowUnixMs, isRunning)).Rejection);
        }
    }

    private ApplyResult Apply(long nowUnixMs, params Operation[] operations) =>
        _state.Apply(new EntryId(new Term(1), _state.Applied.Index.Next), new Command(nowUnixMs, operations));
}
