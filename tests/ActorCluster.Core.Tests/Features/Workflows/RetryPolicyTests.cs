using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>The SDKs retry in the workflow's code. The one for Python gives each attempt the number of the first.</summary>
public sealed class RetryPolicyTests
{
    private const long PauseMs = 1000;

    private readonly WorkflowRig _rig = new();

    public RetryPolicyTests()
    {
        _rig.Connect();
        _rig.Start("a");
    }

    [Fact]
    public void A_failed_activity_or_child_is_retried_under_its_own_number()
    {
        _rig.Turn("a", Charge(1, "7"), Child(2, "c"));
        _rig.Finish("a", 1, Failure());
        _rig.Turn("a", Pause(3));
        _rig.Turn("c", Failed("Broken", "it broke"));
        _rig.Turn("a", Pause(4));
        _rig.Pass(PauseMs);
        _rig.Turn("a", Charge(1, "7"), Child(2, "c"));

        _rig.Finish("a", 1, Result());
        _rig.Turn("c", End());
        Assert.Equal(("ActivityCompleted 1", "ChildCompleted 2"), (_rig.Turn("a"), _rig.Turn("a")));
    }

    [Theory]
    [InlineData("charge", "8", null)]
    [InlineData("refund", "7", null)]
    [InlineData("charge", "7", "runs")]
    [InlineData("charge", "7", "has completed")]
    public void A_number_is_free_again_only_for_the_call_whose_last_attempt_has_failed(string name, string input, string? retry)
    {
        FailOnce();
        if (retry is not null)
        {
            _rig.Turn("a", Charge(1, "7"));
            _rig.Do(retry == "runs" ? new RaiseWorkflowEvent("a", "poke", null) : new ResolveWork("a", WorkAction.Skip));
        }

        _rig.Turn("a", Activity(1, name) with { Data = input });

        Assert.Contains("number 1 again", _rig.Item("a")!.LastError);
    }

    [Fact]
    public void A_rewind_repeats_only_the_last_attempt_under_one_number()
    {
        FailOnce();
        _rig.Turn("a", Charge(1, "7"));
        _rig.Finish("a", 1, Failure());
        _rig.Turn("a", Failed("TaskFailedError", "it broke"));

        _rig.Do(new RewindWorkflow("a", null));
        Assert.Equal("Started, ActivityScheduled 1, ActivityFailed 1, TimerCreated 2, TimerFired 2", Text(_rig.TurnOf("a").Past!));
        _rig.Turn("a", Charge(1, "7"));
        Assert.Equal("charge", _rig.Running());
    }

    [Fact]
    public void A_step_that_has_timed_out_is_still_awaited_after_its_retry_under_the_same_number()
    {
        _rig.Turn("a", Tagged(1, "charge", WorkflowTags.Scope, "1", WorkflowTags.Timeout, "100"));
        var first = Assert.Single(_rig.Held());
        _rig.Pass(100);
        _rig.Turn("a", Pause(2));
        _rig.Pass(PauseMs);
        _rig.Turn("a", Activity(1, "charge"));
        _rig.Finish("a", 1, Failure());
        _rig.Turn("a", Tagged(3, "refund", WorkflowTags.Undoes, "1"));
        Assert.Equal("", _rig.Running());

        _rig.Complete(first, Result());
        _rig.Pass(0);
        Assert.Equal("refund", _rig.Running());
    }

    [Fact]
    public void Decisions_on_several_pauses_each_reach_their_own_branch()
    {
        _rig.Turn("a", Charge(0, "7"), Charge(1, "8"), Charge(2, "9"));
        foreach (var task in Enumerable.Range(0, 3))
        {
            _rig.Finish("a", task, Failure());
            _rig.Turn("a", Pause(3 + task));
        }

        _rig.Do(new SuspendWorkflow("a", null));
        _rig.Do(new ResolveWork("a", WorkAction.Retry) { TaskId = 3, Activity = "charge" });
        _rig.Do(new ResolveWork("a", WorkAction.Skip) { TaskId = 4, Activity = "charge" });
        _rig.Do(new ResolveWork("a", WorkAction.Fail) { TaskId = 5, Activity = "charge" });
        _rig.Do(new ResumeWorkflow("a", null));
        _rig.Turn("a", Charge(6, "7"), Charge(7, "8"), Charge(8, "9"));

        Assert.Equal(("ActivityCompleted 7, ActivityFailed 8", "charge"), (Text(_rig.TurnOf("a").New), _rig.Running()));
    }

    [Fact]
    public void A_decision_on_an_attempt_that_never_comes_does_not_skip_a_later_call()
    {
        _rig.Turn("a", Charge(0, "7"));
        _rig.Finish("a", 0, Failure());
        _rig.Turn("a", Pause(1));
        _rig.Do(new ResolveWork("a", WorkAction.Skip) { TaskId = 1, Activity = "charge" });
        _rig.Turn("a", Pause(2));

        _rig.Pass(PauseMs);
        _rig.Turn("a", Charge(3, "8"));
        Assert.Equal("charge", _rig.Running());
    }

    [Theory]
    [InlineData(LogFormat.SafeRules - 1, false)]
    [InlineData(LogFormat.SafeRules, true)]
    public void The_result_of_a_skip_is_marked_once_all_members_would_mark_it(int format, bool isMarked)
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Agree(format);
        rig.Connect();
        rig.Start("a");
        rig.Turn("a", Charge(0, "7"));

        rig.Do(new ResolveWork("a", WorkAction.Skip));

        var result = rig.TurnOf("a").New.Single(each => each.Kind == WorkflowEventKind.ActivityCompleted);
        Assert.Equal(isMarked, result.Tags?.ContainsKey(WorkflowTags.Skipped) == true);
    }

    private static WorkflowEvent Charge(int task, string input) => Activity(task, "charge") with { Data = input };

    private WorkflowEvent Pause(int task) => Timer(task, _rig.NowUnixMs + PauseMs);

    private void FailOnce()
    {
        _rig.Turn("a", Charge(1, "7"));
        _rig.Finish("a", 1, Failure());
        _rig.Turn("a", Pause(2));
        _rig.Pass(PauseMs);
    }
}
