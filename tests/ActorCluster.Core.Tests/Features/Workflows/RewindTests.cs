using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class RewindTests
{
    private readonly WorkflowRig _rig = new();

    public RewindTests()
    {
        _rig.Connect();
        _rig.Start("a");
    }

    private static WorkflowEvent Rethrown => Failed("TaskFailed", "task 0 has failed: it broke");

    [Fact]
    public void A_rewind_repeats_each_failed_branch_although_others_have_gone_on()
    {
        _rig.Turn("a", Activity(0, "invoice"), Child(1, "c"), Activity(2, "pack"));
        Finish(0, Failure());
        _rig.Turn("c", Failed("Other", "no label"));
        _rig.Turn("a");
        Finish(2, Result(), Activity(3, "ship"));
        Finish(3, Result(), Rethrown);

        _rig.Do(new RewindWorkflow("a", null));
        Assert.Equal(
            "Started, ChildStarted 1, ActivityScheduled 2, ActivityCompleted 2, ActivityScheduled 3, ActivityCompleted 3",
            Text(_rig.TurnOf("a").Past!));
        Assert.Equal(WorkflowStatus.Failed, _rig.Info("c")!.Status);

        _rig.Turn("a", Activity(0, "invoice"));
        _rig.Turn("c", End());
        Assert.Equal(("invoice", "ChildCompleted 1"), (_rig.Running(), _rig.Turn("a")));
    }

    [Fact]
    public void The_last_timer_of_a_retry_policy_goes_with_its_failure_and_later_actions_move_up()
    {
        _rig.Turn("a", Activity(0, "invoice"), Activity(1, "pack"));
        Finish(0, Failure(), Timer(2, _rig.NowUnixMs));
        _rig.Pass(0);
        _rig.Turn("a");
        Finish(1, Result(), Activity(3, "ship"), Timer(4, _rig.NowUnixMs + 50));
        Finish(3, Result(), Rethrown);

        _rig.Do(new RewindWorkflow("a", null));
        Assert.Equal(
            "Started, ActivityScheduled 1, ActivityCompleted 1, ActivityScheduled 2, TimerCreated 3, ActivityCompleted 2",
            Text(_rig.TurnOf("a").Past!));
        _rig.Turn("a", Activity(0, "invoice"));
        _rig.Pass(50);
        Assert.Equal("TimerFired 3", _rig.Turn("a"));
    }

    [Theory]
    [InlineData("", "because task 0 failed")]
    [InlineData("1", "has run its compensations")]
    public void A_rewind_that_would_repeat_nothing_is_refused(string undoes, string reason)
    {
        _rig.Turn("a", Activity(0));
        Finish(0, Failure(), Tagged(1, "notify", WorkflowTags.Undoes, undoes));
        Finish(1, Result(), Rethrown);

        Assert.Contains(reason, _rig.Apply(new RewindWorkflow("a", null)).Rejection?.Message);
    }

    [Fact]
    public void A_rewind_does_not_repeat_a_step_that_has_failed_after_its_compensation_was_scheduled()
    {
        _rig.Turn("a", Tagged(0, "charge", WorkflowTags.Scope, "1/2"), Timer(1, _rig.NowUnixMs + 5));
        _rig.Pass(5);
        _rig.Turn("a", Tagged(2, "refund", WorkflowTags.Undoes, "1"));
        Finish(0, Failure());
        _rig.Pass(0);
        Finish(2, Result(), Failed("System.TimeoutException", "too slow"));

        Assert.Contains("has run its compensations", _rig.Apply(new RewindWorkflow("a", null)).Rejection?.Message);
    }

    [Fact]
    public void A_rewind_is_taken_back_if_a_later_action_depends_on_the_failure()
    {
        FailUnnoticed();
        Finish(2, Result(), Rethrown);
        var history = _rig.History("a").SkipLast(1).ToList();

        _rig.Do(new RewindWorkflow("a", null));
        _rig.Turn("a", Activity(0), Mismatch());

        Assert.Equal(Text(history), Text(_rig.History("a").SkipLast(1)));
        Assert.True(_rig.Info("a") is { Status: WorkflowStatus.Failed, Failure.Type: "RewindRefused" });
        Assert.Empty(_rig.Held());
        _rig.Do(new PurgeWorkflow("a"));
        Assert.DoesNotContain(_rig.Rows(), row => row[..3] is "146" or "147");
    }

    [Fact]
    public void A_rewind_keeps_a_failure_that_proves_to_be_handled_and_repeats_the_last_one()
    {
        FailUnnoticed();
        Finish(2, Failure() with { Failure = new("Other", "no label") }, Failed("TaskFailed", "no label"));

        _rig.Do(new RewindWorkflow("a", null));
        _rig.Do(new RaiseWorkflowEvent("a", "meanwhile", null));
        _rig.Turn("a", Activity(0), Mismatch());

        Assert.EndsWith("ActivityFailed 0, ActivityCompleted 1", Text(_rig.TurnOf("a").Past!));
        Assert.Equal("EventRaised, Rewound", _rig.Turn("a", Activity(2, "fallback")));
        Assert.Equal("fallback", _rig.Running());
    }

    [Theory]
    [InlineData("has taken further actions")]
    [InlineData("is terminated")]
    [InlineData("was purged")]
    public void A_rewind_is_refused_if_a_descendant_would_start_from_nothing(string obstacle)
    {
        _rig.Turn("a", Child(0, "b"));
        _rig.Turn("b", Child(0, "c"));
        _rig.Turn("c", Activity(0, "ship"));
        _rig.Finish("c", 0, Failure());
        _rig.Turn("c", Activity(1, "alert"));
        _rig.Finish("c", 1, Result());
        var rethrow = new CompleteWork(_rig.TurnOf("c").Token, WorkKind.Turn, [Rethrown]);
        _rig.Do(obstacle == "is terminated" ? new TerminateWorkflow("c", null) : rethrow);
        _rig.Turn("b", Rethrown);
        _rig.Turn("a", Rethrown);
        if (obstacle == "was purged")
        {
            _rig.Do(new PurgeWorkflow("c"));
        }

        Assert.Contains($"child 'c', which {obstacle}", _rig.Apply(new RewindWorkflow("a", null)).Rejection?.Message);
        Assert.Empty(_rig.Held());
    }

    [Fact]
    public void A_rewind_starts_a_child_whose_ID_was_taken()
    {
        _rig.Start("c");
        _rig.Turn("a", Child(0, "c"));
        _rig.Turn("a", Rethrown);

        _rig.Do(new RewindWorkflow("a", null));
        Assert.Equal("Started", Text(_rig.TurnOf("a").Past!));
    }

    [Fact]
    public void A_rewind_without_a_step_to_repeat_is_refused_until_the_code_changes()
    {
        _rig.Turn("a", Failed("Bug", "no address"));
        _rig.Do(new RewindWorkflow("a", null));
        _rig.Turn("a", Failed("Bug", "no address"));
        Assert.Equal("RewindRefused", _rig.Info("a")!.Failure!.Type);
        Assert.Contains("no failed step to repeat", _rig.Apply(new RewindWorkflow("a", null)).Rejection?.Message);

        _rig.Do(new StopWorker(1, HasStopped: true));
        _rig.Pass(1);
        _rig.Connect();
        _rig.Do(new RewindWorkflow("a", null));
        _rig.Turn("a", End());
        Assert.Equal(WorkflowStatus.Completed, _rig.Info("a")!.Status);
    }

    private void FailUnnoticed()
    {
        _rig.Turn("a", Activity(0), Activity(1, "pack"));
        Finish(0, Failure());
        Finish(1, Result(), Activity(2, "fallback"));
    }

    private void Finish(int task, WorkflowEvent result, params WorkflowEvent[] actions)
    {
        _rig.Finish("a", task, result);
        _rig.Turn("a", actions);
    }
}
