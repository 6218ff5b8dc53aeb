using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rules;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.StateWaitRig;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class StateWaitTests
{
    private readonly WorkflowRig _rig = new();

    public StateWaitTests()
    {
        _rig.Connect();
        _rig.Start("a");
    }

    private long InASecond => _rig.NowUnixMs + 1000;

    [Fact]
    public void A_condition_that_the_first_look_finds_met_watches_nothing()
    {
        _rig.Turn("a", Wait(0, "7"), Look(0, version: 0, "paid"));

        Assert.Equal("paid", _rig.TurnOf("a").New[^1].Data);
        Assert.Equal(0, _rig.WatchRows());
    }

    [Fact]
    public void Only_a_change_of_its_own_stream_makes_a_look_due()
    {
        _rig.Turn("a", Wait(0, "7"), Look(0, version: 0));
        _rig.Append("8");
        Assert.False(_rig.HasWorkDue());
        _rig.State.Context.TakeNotices();

        _rig.Append("7");

        Assert.Contains(new WorkflowsDue(_rig.NowUnixMs), _rig.State.Context.TakeNotices());
        _rig.DoDueWork();
        Assert.Equal("LookDue 0", _rig.Turn("a", Look(0, version: 1, "paid")));
        Assert.Equal("ActivityCompleted 0", _rig.Turn("a", End()));
        Assert.Equal("Started, ActivityScheduled 0, ActivityCompleted 0, Ended", Text(_rig.History("a")));
    }

    [Fact]
    public void A_change_between_a_look_and_its_record_makes_another_look_due()
    {
        _rig.Append("7");

        _rig.Turn("a", Wait(0, "7"), Look(0, version: 0));

        Assert.Equal("LookDue 0", Text(_rig.TurnOf("a").New));
    }

    [Fact]
    public void A_commit_of_the_same_turn_counts_as_a_change()
    {
        var commit = Activity(1, WorkflowNames.Commit) with { Commit = new Format11Commit([], [], [], [AppendOf("7")]) };

        _rig.Turn("a", Wait(0, "7"), Look(0, version: 0), commit);

        Assert.Equal("ActivityCompleted 1, LookDue 0", Text(_rig.TurnOf("a").New));
    }

    [Fact]
    public void Looks_that_find_the_condition_unmet_add_nothing_to_the_history()
    {
        _rig.Turn("a", Wait(0, "7"), Look(0, version: 0));
        var before = _rig.Info("a")!.HistoryBytes;

        for (var version = 1; version <= 50; version++)
        {
            _rig.Append("7");
            _rig.DoDueWork();
            _rig.Turn("a", Look(0, version));
        }

        Assert.Equal(before, _rig.Info("a")!.HistoryBytes);
    }

    [Fact]
    public void Many_changes_without_a_worker_s_response_leave_one_request()
    {
        _rig.Turn("a", Wait(0, "7"), Look(0, version: 0));
        _rig.Do(new SuspendWorkflow("a", null));
        for (var i = 0; i < 10; i++)
        {
            _rig.Append("7");
            _rig.DoDueWork();
        }

        _rig.Do(new ResumeWorkflow("a", null));

        Assert.Equal("LookDue 0", Text(_rig.TurnOf("a").New));
    }

    [Theory]
    [InlineData(null, StateWaits.TimedOut)]
    [InlineData("paid", "paid")]
    public void The_look_after_the_deadline_decides_even_if_the_stream_changes_again(string? found, string result)
    {
        _rig.Turn("a", Wait(0, "7", InASecond), Look(0, version: 0));
        _rig.Pass(1000);
        _rig.Append("7");

        Assert.Equal("LookDue 0", _rig.Turn("a", Look(0, version: 0, found)));
        _rig.DoDueWork();

        Assert.Equal(result, _rig.TurnOf("a").New[^1].Data);
        Assert.Equal(0, _rig.WatchRows());
    }

    [Fact]
    public void A_look_from_before_the_deadline_does_not_time_out()
    {
        _rig.Turn("a", Wait(0, "7", InASecond), Look(0, version: 0));
        _rig.Append("7");
        _rig.DoDueWork();
        _rig.Pass(1000);

        _rig.Turn("a", Look(0, version: 1));

        Assert.Equal("LookDue 0", Text(_rig.TurnOf("a").New));
    }

    [Fact]
    public void A_deadline_that_has_passed_needs_only_the_first_look()
    {
        _rig.Turn("a", Wait(0, "7", _rig.NowUnixMs), Look(0, version: 0));

        Assert.Equal(StateWaits.TimedOut, _rig.TurnOf("a").New[^1].Data);
    }

    [Theory]
    [InlineData("erasure")]
    [InlineData("deletion")]
    [InlineData("erasure in a restore")]
    [InlineData("delayed event")]
    public void Each_way_to_change_a_stream_wakes_its_wait_also_after_a_restart(string way)
    {
        _rig.Append("7");
        _rig.Apply(AppendOf("7") with { ExpectedVersions = [], DelayMs = 500 });
        _rig.Turn("a", Wait(0, "7"), Look(0, version: 1));
        _rig.Restart();
        _rig.NowUnixMs += 500;

        if (way == "erasure in a restore")
        {
            ErasureLog.Repeat(_rig.State.Context, [new(1, ErasureLog.HashOf(Topic, ""), ErasureLog.HashOf(Topic, "7"))]);
        }
        else
        {
            _rig.Apply(way switch
            {
                "erasure" => new EraseStream(Topic, "7"),
                "deletion" => new DeleteTopic(Topic),
                _ => new MaintainTopic(Topic),
            });
        }

        _rig.Restart();
        _rig.DoDueWork();

        Assert.Equal("LookDue 0", Text(_rig.TurnOf("a").New));
    }

    [Fact]
    public void One_entry_wakes_at_most_a_thousand_waits()
    {
        _rig.Turn("a", [.. Enumerable.Range(0, 2500).SelectMany(task => new[] { Wait(task, "7"), Look(task, version: 0) })]);
        _rig.Do(new SuspendWorkflow("a", null));
        _rig.Append("7");

        Assert.Equal([1000, 1000, 500, 0], Enumerable.Range(0, 4).Select(_ => _rig.Pass(0)));
        Assert.Equal(0, _rig.WatchRows());
    }

    [Theory]
    [InlineData("completion")]
    [InlineData("continue-as-new")]
    [InlineData("termination")]
    [InlineData("cancel")]
    [InlineData("withdrawal")]
    public void A_wait_that_ends_with_its_execution_leaves_no_row(string end)
    {
        _rig.Turn("a", Wait(0, "7", InASecond), Look(0, version: 0), Wait(1, "8"), Look(1, version: 0));
        _rig.Append("8");
        _rig.Do(end switch
        {
            "termination" => new TerminateWorkflow("a", null),
            "cancel" => new CancelWorkflow("a", null),
            _ => new RaiseWorkflowEvent("a", "go", null),
        });
        if (end is "completion" or "continue-as-new")
        {
            _rig.Turn("a", end == "completion" ? End() : new(WorkflowEventKind.Continued));
        }
        else if (end == "withdrawal")
        {
            _rig.Turn("a", Look(0, version: 0, StateWaits.Withdrawn), Look(1, version: 0, StateWaits.Withdrawn));
        }

        _rig.DoDueWork();

        Assert.Equal(0, _rig.WatchRows());
        Assert.Equal((null, null), (_rig.Item("a", 0), _rig.Item("a", 1)));
    }

    [Fact]
    public void A_wait_that_is_met_during_a_cancel_is_no_problem()
    {
        _rig.Do(new ConnectWorker(WorkerOf(2) with { Defaults = 11 }));
        _rig.Do(new ExpireWorker(1, 0));
        _rig.Complete(_rig.Held(2).Single(), Wait(0, "7"), Look(0, version: 0));
        _rig.Append("7");
        _rig.DoDueWork();
        _rig.Do(new CancelWorkflow("a", null));

        _rig.Complete(_rig.Held(2).Single(), Look(0, version: 1, "paid"));
        _rig.Complete(_rig.Held(2).Single(), Failed(WorkflowNames.CanceledException, "it was canceled"));

        Assert.Equal(WorkflowStatus.Terminated, _rig.Info("a")!.Status);
        Assert.Empty(_rig.Parked());
    }

    [Fact]
    public void A_turn_that_leaves_out_a_look_is_blocked()
    {
        _rig.Turn("a", Wait(0, "7"));

        Assert.Equal("LookDue 0", _rig.Turn("a"));

        Assert.Contains("has not looked at the state that action 0 waits for", _rig.Item("a")!.LastError);
        _rig.Pass(1000);
        Assert.Equal("LookDue 0", Text(_rig.TurnOf("a").New));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rewind_brings_back_the_look_of_the_turn_that_has_failed(bool isRefused)
    {
        _rig.Turn("a", Wait(0, "7"), Look(0, version: 0));
        _rig.Append("7");
        _rig.DoDueWork();
        var failing = new CompleteWork(_rig.TurnOf("a").Token, WorkKind.Turn, isRefused ? [] : [Failed("Broken", "it broke")]);
        _rig.Do(failing with { Refusal = isRefused ? WorkflowFailure.OfAction("it is too large") : null });

        _rig.Do(new RewindWorkflow("a", null));

        Assert.Equal("LookDue 0, Rewound", Text(_rig.TurnOf("a").New));
    }

    [Fact]
    public void An_instance_shows_its_stream_and_deadline()
    {
        _rig.Turn("a", Wait(0, "7", InASecond), Look(0, version: 0));

        var found = _rig.Ask<WorkflowFound>(new WorkflowQuery("a", WithPayloads: false) { Waits = WaitDepth.ForOne });

        var wait = Assert.Single(found.Workflow!.Waits);
        Assert.Equal((WaitKind.State, "a state of stream '7' in topic 'invoices'", InASecond), (wait.Kind, wait.Text, wait.UntilUnixMs));
    }

    [Theory]
    [InlineData("no topic", "1")]
    [InlineData(Topic, "soon")]
    public void An_invalid_topic_or_deadline_fails_the_step(string topic, string deadline)
    {
        _rig.Turn("a", Tagged(0, WorkflowNames.WaitPrefix + topic, WorkflowTags.Stream, "7", WorkflowTags.Deadline, deadline), Look(0, 0));

        Assert.Equal("InvalidAction", _rig.TurnOf("a").New[^1].Failure!.Type);
    }

    [Fact]
    public void Only_a_response_with_a_wait_or_a_look_needs_the_new_format()
    {
        int FormatOf(WorkflowEvent item) => LogFormat.ThatAdded(WorkflowCoding.KindOf(new CompleteWork(new(1, 1), WorkKind.Turn, [item])));

        Assert.Equal([LogFormat.DeclaredOutcomes, LogFormat.DeclaredOutcomes], [FormatOf(Wait(0, "7")), FormatOf(Look(0, 0))]);
        Assert.Equal(LogFormat.SafeDeployments, FormatOf(Activity(0, WorkflowNames.WaitPrefix + Topic)));
    }
}
