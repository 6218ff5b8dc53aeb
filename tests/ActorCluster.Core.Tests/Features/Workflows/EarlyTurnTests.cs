using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rules;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class EarlyTurnTests
{
    private readonly WorkflowRig _rig = new();
    private readonly HistoryKeeper _worker;

    public EarlyTurnTests()
    {
        _rig.Connect();
        _worker = new(_rig, worker: 1, maxWeight: 200_000);
    }

    [Fact]
    public void Three_activities_take_five_entries_and_leave_the_history_of_eight()
    {
        var before = _rig.State.Applied.Index.Value;
        _rig.Do(Early(RunSteps("a", 3), End()));
        Assert.Equal(before + 5, _rig.State.Applied.Index.Value);

        _rig.Start("b");
        for (var task = 0; task < 3; task++)
        {
            _rig.Turn("b", Activity(task));
            _rig.Finish("b", task, Result("r"));
        }

        _rig.Turn("b", End());
        Assert.Equal(WorkflowStatus.Completed, _rig.Info("a")!.Status);
        Assert.Equal(_rig.History("b"), _rig.History("a"));
    }

    [Fact]
    public void The_history_keeps_the_time_that_the_code_has_seen_and_a_repeat_changes_nothing()
    {
        var completion = Early(RunSteps("a", 1), CommitTests.Commit(1, 1));
        _rig.NowUnixMs += EarlyTurn.MaxAgeMs;
        _rig.Do(completion);
        var rows = _rig.Rows();

        Assert.Equal(completion.NextTurn!.AtUnixMs, _rig.History("a").Last(each => each.Kind == WorkflowEventKind.TurnStarted).AtUnixMs);
        Assert.Equal(LeaseOperation.Stale, _rig.Apply(completion).Rejection);
        Assert.Equal(rows, _rig.Rows());
        Assert.Equal(1, _rig.State.Counts.LastOffsetOf("t").Value);
    }

    [Theory]
    [InlineData("an event waits")]
    [InlineData("another turn has run")]
    [InlineData("suspended")]
    [InlineData("terminated")]
    [InlineData("canceled")]
    [InlineData("replaced")]
    [InlineData("another worker has the activity")]
    [InlineData("the time has moved on")]
    public void An_outdated_turn_leaves_the_rows_of_its_result_alone(string change)
    {
        var plain = new EarlyTurnTests();
        plain._rig.Apply(plain.OutdatedBy(change) with { NextTurn = null });
        _rig.Apply(OutdatedBy(change));

        Assert.Equal(plain._rig.Rows(), _rig.Rows());
        Assert.Equal(0, _rig.State.Counts.LastOffsetOf("t").Value);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(-1, false)]
    [InlineData(0, true)]
    public void A_wrong_time_or_changed_code_leads_to_an_ordinary_turn(int aheadMs, bool isChanged)
    {
        var completion = Early(RunSteps("a", 1), isChanged ? Mismatch() : End());
        _rig.Do(completion with { NextTurn = completion.NextTurn! with { AtUnixMs = _rig.NowUnixMs + aheadMs } });

        Assert.Equal("ActivityCompleted 0", Text(_rig.TurnOf("a").New));
        Assert.True(_rig.Item("a") is { State: WorkState.Leased, IsBlocked: false });
    }

    [Fact]
    public void A_reported_stall_leads_to_an_ordinary_turn()
    {
        var activity = RunSteps("a", 1);
        Assert.Equal(1, _rig.Do(new ReportStall("a", activity.ExecutionId, _rig.NowUnixMs, "its code has thrown")));

        _rig.Do(Early(activity, Activity(1)));

        Assert.Equal("ActivityCompleted 0", Text(_rig.TurnOf("a").New));
    }

    [Fact]
    public void No_early_turn_follows_a_fan_out_a_short_timeout_or_a_second_attempt()
    {
        _rig.Do(new AbandonWork(RunSteps("again", 1).Token, WorkKind.Activity, "not now"));
        _rig.Pass(1000);
        _rig.Start("wide");
        _rig.Turn("wide", Activity(0), Activity(1));
        _rig.Start("hurried");
        _rig.Turn("hurried", Tagged(0, "step", WorkflowTags.Timeout, "500"));

        Assert.Equal([null, null, null, null], _worker.Receive().Select(item => item.NextTurn));
    }

    [Theory]
    [InlineData("flow", true)]
    [InlineData("other", false)]
    public void An_early_turn_needs_the_orchestrator(string orchestrator, bool isOffered)
    {
        var rig = new WorkflowRig();
        rig.Do(new ConnectWorker(WorkerOf(1) with { Filters = [new(WorkKind.Turn, "flow", [])] }));
        WorkFilter[] filters = [new(WorkKind.Turn, orchestrator, []), new(WorkKind.Activity, "step", [])];
        rig.Do(new ConnectWorker(WorkerOf(2) with { Filters = filters }));
        rig.Start("a");
        rig.Turn("a", Activity(0));

        Assert.Equal(isOffered, Assert.Single(new HistoryKeeper(rig, 2).Receive()).NextTurn is not null);
    }

    [Fact]
    public void A_long_history_is_sent_once_and_the_worker_keeps_only_the_latest_ones()
    {
        RunSteps("a", 100);
        Assert.InRange(_worker.SentEvents, 300, 350);

        RunSteps("b", 100);
        RunSteps("c", 100);
        Assert.Equal(2, _worker.KeptCount);
        _rig.Finish("a", 99, Result());
        Assert.False(Assert.Single(_worker.Receive()).ExtendsKept);
    }

    [Fact]
    public void A_worker_forgets_a_history_that_has_had_no_turn_for_a_minute()
    {
        _rig.Do(Early(RunSteps("ended", 20), End()));
        _rig.NowUnixMs += 40_000;
        RunSteps("recent", 20);
        Assert.Equal(2, _worker.KeptCount);

        _rig.NowUnixMs += 40_000;
        _rig.Finish("recent", 19, Result());

        Assert.True(Assert.Single(_worker.Receive()).ExtendsKept);
        Assert.Equal(1, _worker.KeptCount);
    }

    [Fact]
    public void A_batch_of_entries_wakes_the_stream_of_a_worker_once()
    {
        RunSteps("a", 3);
        Assert.Single(_rig.State.Context.TakeNotices().OfType<WorkerChanged>());

        _rig.Start("b");
        Assert.Single(_rig.State.Context.TakeNotices().OfType<WorkerChanged>());
    }

    [Fact]
    public void A_rewound_history_is_sent_whole()
    {
        _rig.Start("a");
        _rig.Turn("a", [.. Enumerable.Range(0, 30).Select(task => Timer(task, long.MaxValue / 2)), Activity(30)]);
        _rig.Finish("a", 30, Failure());
        _rig.Complete(Assert.Single(_worker.Receive()), Failed("Broken", "it broke"));
        _rig.Do(new RewindWorkflow("a", null));

        Assert.Equal(1, _worker.KeptCount);
        Assert.False(Assert.Single(_worker.Receive()).ExtendsKept);
    }

    private CompleteWork Early(LeasedItem activity, params WorkflowEvent[] response) =>
        new(activity.Token, WorkKind.Activity, [Result("r")]) { NextTurn = new(activity.NextTurn!.History!, _rig.NowUnixMs, response) };

    /// <summary>Starts an instance, and returns the last of its activities, which has no result yet.</summary>
    private LeasedItem RunSteps(string id, int count)
    {
        _rig.Start(id);
        _rig.Turn(id, Activity(0));
        for (var task = 1; task < count; task++)
        {
            _rig.Do(Early(Assert.Single(_worker.Receive()), Activity(task)));
        }

        return Assert.Single(_worker.Receive());
    }

    private CompleteWork OutdatedBy(string change)
    {
        var completion = Early(RunSteps("a", 1), CommitTests.Commit(1, 1), Activity(2));
        _rig.NowUnixMs += change == "the time has moved on" ? EarlyTurn.MaxAgeMs + 1 : 0;
        _rig.Connect(2);
        _rig.Do(change switch
        {
            "an event waits" or "another turn has run" => new RaiseWorkflowEvent("a", "e", null),
            "suspended" => new SuspendWorkflow("a", null),
            "terminated" => new TerminateWorkflow("a", null),
            "canceled" => new CancelWorkflow("a", null),
            "replaced" => new StartWorkflow("a", "flow", null) { Replaces = WorkflowStatuses.All },
            "another worker has the activity" => new ExpireWorker(1, 0),
            _ => new AdvanceWorkflows(0),
        });
        if (change == "another turn has run")
        {
            _rig.Turn("a");
        }

        return completion;
    }
}
