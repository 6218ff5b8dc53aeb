using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class ChangedCodeTests
{
    private readonly WorkflowRig _rig = new();

    public ChangedCodeTests()
    {
        _rig.Connect();
        _rig.Start("a");
        _rig.Turn("a", CommitTests.Commit(1, 1), Timer(2, long.MaxValue / 2));
    }

    [Theory]
    [InlineData("DurableTask.Core.Exceptions.NonDeterministicOrchestrationException")]
    [InlineData("NonDeterminismError")]
    [InlineData("OrchestratorTaskNotFound")]
    public void A_turn_that_reports_changed_code_has_no_effect_and_goes_on_when_matching_code_connects(string type)
    {
        var history = _rig.History("a");
        _rig.Turn("a", CommitTests.Commit(3, 1), Activity(4), new(Kind.CustomStatus) { Data = "1" }, Failed(type, "it differs"));

        Assert.Equal(history, _rig.History("a"));
        Assert.Equal((1, WorkflowStatus.Running), (_rig.State.Counts.LastOffsetOf("t").Value, _rig.Info("a")!.Status));
        Assert.True(_rig.Item("a") is { IsBlocked: true, Cause: WorkCause.ChangedCode, LastError: "it differs" });
        Assert.Empty(_rig.Held());

        _rig.Connect(2);
        var turn = Assert.Single(_rig.Held(2));
        _rig.Complete(turn, End());
        Assert.Equal(("ActivityCompleted 1", WorkflowStatus.Completed), (Text(turn.New), _rig.Info("a")!.Status));
        Assert.DoesNotContain(_rig.Rows(), row => row.StartsWith("169", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 3)]
    [InlineData(3, 3)]
    public void A_turn_that_reuses_a_number_is_dropped(int first, int second)
    {
        _rig.Turn("a", Activity(first), Activity(second));

        Assert.Contains($"number {first} again", _rig.Item("a")!.LastError);
        Assert.Empty(_rig.Held());
    }

    [Fact]
    public void Code_that_throws_before_the_end_of_the_history_does_not_fail_the_instance()
    {
        _rig.Turn("a", Failed("TypeError", "x is undefined") with { TaskId = 1 });

        Assert.Contains("x is undefined", _rig.Item("a")!.LastError);
    }

    [Fact]
    public void An_unknown_workflow_still_fails_in_its_first_turn()
    {
        _rig.Start("b");
        _rig.Turn("b", Failed("OrchestratorTaskNotFound", "none"));

        Assert.Equal(WorkflowStatus.Failed, _rig.Info("b")!.Status);
    }

    [Fact]
    public void A_blocked_turn_tries_each_worker_at_once_and_then_ever_more_rarely_without_being_parked()
    {
        _rig.Connect(2);
        _rig.Connect(3);
        List<long> tried = [];
        var began = _rig.NowUnixMs;
        while (_rig.NowUnixMs - began < 86_400_000)
        {
            var turn = _rig.Held(1).Concat(_rig.Held(2)).Concat(_rig.Held(3)).Single();
            tried.Add(turn.Token.Worker);
            _rig.Complete(turn, Mismatch());
            Assert.True(tried.Count > 2 || _rig.Item("a")!.Number - _rig.NowUnixMs < 100);
            _rig.Pass(_rig.Item("a")!.Number - _rig.NowUnixMs);
        }

        Assert.Equal([1, 2, 3], tried.Take(3));
        Assert.InRange(tried.Count, 30, 100);
        Assert.Empty(_rig.Parked());
    }

    [Fact]
    public void A_new_worker_wakes_more_blocked_turns_than_one_entry_takes()
    {
        var rig = new WorkflowRig();
        rig.Connect(slots: 2000);
        rig.Apply([.. Enumerable.Range(0, 1100).Select(number => new StartWorkflow($"w{number}", "flow", null))]);
        rig.Held().ForEach(turn => rig.Complete(turn, Mismatch()));
        rig.Connect(2, slots: 2000);

        Assert.Equal((1000, 0), (rig.Held(2).Count, rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0)).DueUnixMs));
        rig.Pass(0);
        Assert.Equal(1100, rig.Held(2).Count);
    }

    [Fact]
    public void Work_from_before_the_agreement_goes_on_under_the_revised_rules()
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Connect();
        rig.Do(new StartWorkflow("old", "flow", null) { Version = "2" });
        rig.Turn("old", Activity(0), Activity(1), Child(2, "child"));
        rig.Finish("old", 0, Result());
        var leased = rig.Held().Single(item => item.Kind == WorkKind.Activity);
        Assert.DoesNotContain(rig.Rows(), row => row[..3] is "168" or "169" or "170");

        rig.Agree();
        rig.Restart();
        rig.Turn("old", Activity(0));
        rig.Do(new ExpireWorker(1, 0));
        rig.Complete(leased, Result());
        rig.Do(new ConnectWorker(WorkerOf(1) with { Hub = "any", NewestVersion = "" }));
        rig.Pass(1000);

        Assert.Equal("ActivityCompleted 0, ActivityCompleted 1", Text(rig.TurnOf("old").New));
        Assert.Equal(2, rig.Do(new TerminateWorkflow("old", null) { IsRecursive = true }));
    }

    [Fact]
    public void An_entry_from_before_the_agreement_keeps_its_meaning()
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Connect();
        rig.Start("a");
        rig.Turn("a", Activity(0), Mismatch());

        Assert.Equal((WorkflowStatus.Failed, "step"), (rig.Info("a")!.Status, rig.Running()));
    }
}
