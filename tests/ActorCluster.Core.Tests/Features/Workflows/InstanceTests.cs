using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class InstanceTests
{
    private readonly WorkflowRig _rig = new();

    public InstanceTests()
    {
        _rig.Connect();
        _rig.Start("a");
    }

    [Fact]
    public void A_workflow_of_three_activities_takes_eight_entries()
    {
        var before = _rig.State.Applied.Index.Value - 1;
        for (var task = 0; task < 3; task++)
        {
            _rig.Turn("a", Activity(task));
            _rig.Finish("a", task, Result());
        }

        Assert.Equal("ActivityCompleted 2", _rig.Turn("a", End(output: "7")));
        Assert.Equal(8, _rig.State.Applied.Index.Value - before);
        Assert.Equal((WorkflowStatus.Completed, "1", "7"), (_rig.Info("a")!.Status, _rig.Info("a")!.Input, _rig.Info("a")!.Output));
    }

    [Fact]
    public void An_event_during_a_turn_waits_for_the_next_and_a_replay_sees_the_same_time()
    {
        var first = _rig.TurnOf("a");
        _rig.NowUnixMs += 500;
        _rig.Do(new RaiseWorkflowEvent("a", "paid", "1"));
        _rig.Complete(first);

        Assert.Equal(first.New, _rig.TurnOf("a").Past);
        Assert.Equal("EventRaised", _rig.Turn("a", End()));
        Assert.Equal(RejectionReason.Conflict, _rig.Apply(new RaiseWorkflowEvent("a", "late", null)).Rejection?.Reason);
        Assert.Equal(RejectionReason.NotFound, _rig.Apply(new RaiseWorkflowEvent("b", "lost", null)).Rejection?.Reason);
    }

    [Fact]
    public void A_timer_and_a_scheduled_start_wait_for_their_time()
    {
        _rig.Turn("a", Timer(0, _rig.NowUnixMs + 100));
        _rig.Do(new StartWorkflow("b", "flow", null) { StartAtUnixMs = _rig.NowUnixMs + 100 });
        _rig.Do(new RaiseWorkflowEvent("b", "early", null));

        _rig.Pass(99);
        Assert.Empty(_rig.Held());
        _rig.Pass(1);
        Assert.Equal(("TimerFired 0", "Started, EventRaised"), (_rig.Turn("a"), _rig.Turn("b")));
    }

    [Fact]
    public void A_new_execution_gets_the_unread_events_but_no_old_result()
    {
        _rig.Turn("a", Activity(0), Timer(1, _rig.NowUnixMs + 5));
        _rig.Do(new RaiseWorkflowEvent("a", "first", null));
        _rig.Do(new RaiseWorkflowEvent("a", "second", null));
        var unread = new WorkflowEvent(Kind.EventSent) { TaskId = 2, Target = "a", Name = "first" };
        _rig.Turn("a", unread, new(Kind.Continued) { Data = "2", Version = "v2" });
        _rig.Finish("a", 0, Result());
        _rig.Pass(5);

        Assert.Equal([null, "flow", "first", "second"], _rig.TurnOf("a").New.Select(each => each.Name));
        _rig.Turn("a");
        Assert.Empty(_rig.Held());
        Assert.Equal(("2", "v2", 4), (_rig.Info("a")!.Input, _rig.Info("a")!.Version, _rig.History("a").Count));
    }

    [Fact]
    public void A_suspended_instance_gets_no_turn_and_loses_no_event()
    {
        var fenced = _rig.TurnOf("a");
        _rig.Do(new SuspendWorkflow("a", null));
        _rig.Do(new RaiseWorkflowEvent("a", "paid", null));

        Assert.Empty(_rig.Held());
        Assert.Equal(LeaseOperation.Stale, _rig.Apply(new CompleteWork(fenced.Token, WorkKind.Turn, [End()])).Rejection);
        _rig.Do(new ResumeWorkflow("a", null));
        Assert.Equal("Started, EventRaised", _rig.Turn("a"));
    }

    [Fact]
    public void A_terminated_child_fails_in_its_parent_and_a_running_ID_is_not_taken()
    {
        _rig.Turn("a", Child(0, "c"), Child(1, "a"));
        Assert.Equal("ChildFailed 1", _rig.Turn("a"));

        _rig.Do(new TerminateWorkflow("c", null));
        Assert.Equal("ChildFailed 0", _rig.Turn("a"));
        Assert.Equal("Started, Terminated, Ended", Text(_rig.History("c")));
    }

    [Fact]
    public void A_deep_tree_is_terminated_and_purged_without_a_trace()
    {
        const int depth = 300;
        for (var level = 0; level < depth; level++)
        {
            _rig.Turn(level == 0 ? "a" : $"c{level}", Child(0, $"c{level + 1}"), Timer(1, long.MaxValue / 2));
        }

        Assert.Equal(RejectionReason.Conflict, _rig.Apply(new PurgeWorkflow("a")).Rejection?.Reason);
        Assert.Equal(depth + 1, _rig.Do(new TerminateWorkflow("a", null) { IsRecursive = true }));
        Assert.Equal(depth + 1, _rig.Do(new PurgeWorkflow("a") { IsRecursive = true }));
        Assert.Equal(["149", "152"], _rig.Rows().Select(row => row[..3]).Distinct());
    }

    [Fact]
    public void An_ID_is_reused_only_in_the_statuses_that_the_start_names()
    {
        var old = _rig.TurnOf("a");
        Assert.Equal(RejectionReason.Conflict, _rig.Apply(new StartWorkflow("a", "other", null)).Rejection?.Reason);
        Assert.Equal(0, _rig.Do(new StartWorkflow("a", "other", null) { KeepsExisting = true }));

        _rig.Do(new StartWorkflow("a", "other", null) { Replaces = WorkflowStatuses.Pending });
        Assert.NotNull(_rig.Apply(new CompleteWork(old.Token, WorkKind.Turn, [End()])).Rejection);
        Assert.Equal("other", _rig.Info("a")!.Name);
        Assert.Equal(1, _rig.Ask<WorkflowCounts>(new WorkflowCountsQuery()).ByStatus.Values.Sum());
    }

    [Fact]
    public void A_rewind_repeats_only_the_last_attempt_of_a_retry_policy()
    {
        _rig.Turn("a", Activity(0));
        _rig.Finish("a", 0, Failure());
        _rig.Turn("a", Timer(1, _rig.NowUnixMs + 5));
        _rig.Pass(5);
        _rig.Turn("a", Activity(2));
        _rig.Finish("a", 2, Failure());
        _rig.Turn("a", Timer(3, _rig.NowUnixMs));
        _rig.Pass(0);
        _rig.Turn("a", End(WorkflowStatus.Failed));

        _rig.Do(new RewindWorkflow("a", "fixed"));
        Assert.Equal("Started, ActivityScheduled 0, ActivityFailed 0, TimerCreated 1, TimerFired 1", Text(_rig.TurnOf("a").Past!));
        Assert.Equal(RejectionReason.Conflict, _rig.Apply(new RewindWorkflow("a", null)).Rejection?.Reason);
    }

    [Fact]
    public void A_rewind_revives_a_failed_child_and_keeps_results_that_came_after_the_failure()
    {
        _rig.Turn("a", Child(0, "c"), Activity(1));
        _rig.Turn("c", End(WorkflowStatus.Failed));
        _rig.Turn("a", End(WorkflowStatus.Failed));
        _rig.Finish("a", 1, Result());

        Assert.Equal(2, _rig.Do(new RewindWorkflow("a", null)));
        Assert.Equal("ActivityCompleted 1, Rewound", _rig.Turn("a"));
        _rig.Turn("c", End());
        Assert.Equal("ChildCompleted 0", _rig.Turn("a"));
    }

    [Theory]
    [InlineData(10, 1 << 20, "max-history-events allows 10")]
    [InlineData(1000, 200, "max-history-bytes allows 200")]
    public void An_oversized_history_fails_its_instance_and_starts_nothing(long events, long bytes, string limit)
    {
        var rig = new WorkflowRig();
        rig.Do(new ConnectWorker(WorkerOf(1) with { Limits = Limits with { MaxHistoryEvents = events, MaxHistoryBytes = bytes } }));
        rig.Start("a");
        rig.Turn("a", [.. Enumerable.Range(0, 20).Select(task => Activity(task))]);

        Assert.Contains(limit, rig.Info("a")!.Failure!.Message);
        Assert.Empty(rig.Held());
    }

    [Theory]
    [InlineData(-1, "step", "negative")]
    [InlineData(1, "", "activity's name")]
    public void An_invalid_action_fails_its_instance(int task, string name, string problem)
    {
        _rig.Turn("a", Activity(0), Activity(task, name));
        Assert.Contains(problem, _rig.Info("a")!.Failure!.Message);
    }

    [Fact]
    public void Retention_purges_only_instances_that_ended_long_enough_ago()
    {
        _rig.Turn("a", End());
        _rig.Start("b");

        Assert.Equal(_rig.NowUnixMs + 1000, _rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(1000)).DueUnixMs);
        Assert.Equal((0, 1), (_rig.Pass(999, keepEndedMs: 1000), _rig.Pass(1, keepEndedMs: 1000)));
        Assert.Null(_rig.Info("a"));
        Assert.NotNull(_rig.Info("b"));
    }

    [Fact]
    public void A_timer_from_a_wrong_time_keeps_its_delay_after_a_reset()
    {
        var right = _rig.NowUnixMs;
        _rig.NowUnixMs += 30 * 86_400_000L;
        _rig.Turn("a", Timer(0, _rig.NowUnixMs + 100));
        _rig.NowUnixMs = right;
        _rig.Apply(new ResetTime(right));

        Assert.Equal((0, 1), (_rig.Pass(99), _rig.Pass(1)));
    }

    [Fact]
    public void Pages_list_each_instance_once_by_age_or_by_ID()
    {
        foreach (var id in (string[])["b3", "b1", "c", "b2"])
        {
            _rig.NowUnixMs++;
            _rig.Start(id);
        }

        _rig.Turn("b1", End());
        Assert.Equal(["b2", "c", "b1", "b3", "a"], All(new(2)));
        Assert.Equal(["b1", "b2", "b3"], All(new(2) { IdPrefix = "b" }));
        Assert.Equal(["c", "b3"],
            All(new(1) { Statuses = WorkflowStatuses.Pending, CreatedFromUnixMs = 1_000_001, CreatedToUnixMs = 1_000_003 }));
        Assert.Equal(RejectionReason.Invalid, _rig.State.Ask(new WorkflowsQuery(1) { After = "?" }).Rejection?.Reason);

        IEnumerable<string> All(WorkflowsQuery query) => _rig.Ask<WorkflowPage>(query) is var (page, next) && next is not null
            ? [.. page.Select(each => each.Id), .. All(query with { After = next })]
            : _rig.Ask<WorkflowPage>(query).Workflows.Select(each => each.Id);
    }
}
