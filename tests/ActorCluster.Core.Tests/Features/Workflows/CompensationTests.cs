using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class CompensationTests
{
    private const long WaitMs = Core.Workflows.Rules.Compensations.WaitMs;

    private readonly WorkflowRig _rig = new();

    public CompensationTests()
    {
        _rig.Connect();
        _rig.Start("a");
    }

    private static WorkflowEvent Refund => Tagged(5, "refund", WorkflowTags.Undoes, "1");

    [Fact]
    public void A_compensation_waits_for_the_steps_of_its_own_scope_only()
    {
        _rig.Turn("a", Tagged(0, "charge", WorkflowTags.Scope, "1/2"), Tagged(1, "other", WorkflowTags.Scope, "12"));
        Poke(Refund, CommitTests.Commit(6, 1) with { Tags = Refund.Tags });
        Assert.Equal(("charge, other", 0), (_rig.Running(), _rig.State.Counts.LastOffsetOf("t").Value));

        _rig.Finish("a", 0, Result());
        _rig.Pass(0);
        Assert.Equal(("other, refund", 1), (_rig.Running(), _rig.State.Counts.LastOffsetOf("t").Value));
    }

    [Fact]
    public void A_compensation_runs_again_after_a_step_that_reports_late_even_when_the_instance_has_ended()
    {
        _rig.Turn("a", Tagged(0, "charge", WorkflowTags.Scope, "1", WorkflowTags.Timeout, "100"));
        var charge = Assert.Single(_rig.Held());
        _rig.Pass(100);
        Assert.Equal("ActivityFailed 0", _rig.Turn("a", Refund));
        _rig.Pass(WaitMs - 1);
        Assert.Empty(_rig.Held());
        _rig.Pass(1);
        _rig.Finish("a", 5, Result());
        _rig.Turn("a", End(WorkflowStatus.Failed));

        _rig.Complete(charge, Result());
        _rig.Finish("a", 5, Failure());
        Assert.Contains("repeated after a late step", Assert.Single(_rig.Parked()).Reason);
        _rig.Do(new RetryParkedWork("a"));
        _rig.Finish("a", 5, Result());
        Assert.DoesNotContain(_rig.Rows(), row => row[..3] is "147" or "148" or "153" or "168");
    }

    [Fact]
    public void A_step_that_never_reports_is_forgotten()
    {
        _rig.Turn("a", Tagged(0, "charge", WorkflowTags.Scope, "1", WorkflowTags.Timeout, "100"));
        _rig.Pass(100);
        _rig.Turn("a", End());
        _rig.Pass(86_400_000);

        Assert.DoesNotContain(_rig.Rows(), row => row[..3] is "148" or "153" or "168");
    }

    [Fact]
    public void A_step_that_has_not_begun_never_runs_after_its_compensation()
    {
        _rig.Turn("a", Tagged(0, "charge", WorkflowTags.Scope, "1"), Refund, Tagged(6, "charge", WorkflowTags.TooLate, "1"));

        Assert.Equal(("refund", "ActivityFailed 0, ActivityFailed 6"), (_rig.Running(), _rig.Turn("a")));
    }

    [Fact]
    public void A_canceled_instance_is_terminated_when_its_cleanup_is_done_whatever_it_waited_for()
    {
        _rig.Turn("a", Activity(0), Timer(1, long.MaxValue / 2));
        Assert.Equal((1, 0), (_rig.Do(new CancelWorkflow("a", "no stock")), _rig.Do(new CancelWorkflow("a", null))));
        _rig.Pass(WaitMs);

        Assert.Equal(
            [WorkflowNames.Canceling, "Canceled", WorkflowNames.Cancel],
            _rig.TurnOf("a").New.Skip(1).Select(each => each.Failure?.Type ?? each.Name));
        _rig.Turn("a", Activity(2, "release"));
        _rig.Finish("a", 2, Result());
        _rig.Turn("a", Timer(3, _rig.NowUnixMs + 5));
        _rig.Pass(5);
        _rig.Turn("a", ToSelf(4, WorkflowNames.Compensating));
        Assert.Equal(WorkflowStatus.Running, _rig.Info("a")!.Status);

        Poke(ToSelf(5, WorkflowNames.Compensated));
        Assert.Equal(WorkflowStatus.Terminated, _rig.Info("a")!.Status);
        Assert.Contains("no stock", _rig.Info("a")!.Failure!.Message);
    }

    [Fact]
    public void A_turn_that_is_in_flight_at_a_cancellation_starts_no_further_step()
    {
        _rig.Turn("a");
        _rig.Do(new RaiseWorkflowEvent("a", "paid", null));
        _rig.Do(new CancelWorkflow("a", null));
        _rig.Turn("a", Activity(0), CommitTests.Commit(1, 1), Child(2, "c"));

        Assert.Equal(("", 0), (_rig.Running(), _rig.State.Counts.LastOffsetOf("t").Value));
        Assert.Equal("EventRaised, ActivityFailed 0, ActivityFailed 1, EventRaised", _rig.Turn("a", End(WorkflowStatus.Failed)));
        Assert.Equal((WorkflowStatus.Terminated, WorkflowStatus.Terminated), (_rig.Info("a")!.Status, _rig.Info("c")!.Status));
    }

    [Fact]
    public void No_event_from_before_a_cancellation_starts_a_step()
    {
        _rig.Turn("a");
        _rig.Do(new RaiseWorkflowEvent("a", "packed", null));
        _rig.Do(new RaiseWorkflowEvent("a", "approved", null));
        _rig.Do(new CancelWorkflow("a", null));
        _rig.Turn("a", Activity(0, "ship"));
        _rig.Turn("a", Activity(1, "charge"));
        _rig.Turn("a", Activity(2, "release"));

        Assert.Equal("release", _rig.Running());
    }

    [Fact]
    public void A_canceled_parent_hears_of_it_after_its_children_and_keeps_its_running_compensation()
    {
        _rig.Turn("a", Child(0, "c"), Refund);
        _rig.Turn("c");
        _rig.Do(new SuspendWorkflow("c", null));

        Assert.Equal((2, "refund"), (_rig.Do(new CancelWorkflow("a", null)), _rig.Running()));
        Assert.Equal(("EventRaised", "EventRaised, EventRaised"), (_rig.Turn("a"), _rig.Turn("c")));
        Assert.Equal(("ChildFailed 0", "EventRaised"), (_rig.Turn("a"), _rig.Turn("a")));
        _rig.Finish("a", 5, Result());
        _rig.Turn("a");
        Assert.Equal(WorkflowStatus.Terminated, _rig.Info("a")!.Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_event_or_a_timer_after_a_cancellation_does_not_carry_the_instance_on(bool hasWorker)
    {
        _rig.Turn("a", Timer(0, _rig.NowUnixMs + 5));
        _rig.Do(hasWorker ? new RenewWorkers("n1") : new StopWorker(1, HasStopped: true));
        _rig.Do(new CancelWorkflow("a", null));
        _rig.Do(new RaiseWorkflowEvent("a", "approved", null));
        _rig.Pass(5);
        _rig.Connect();

        Assert.Equal(("EventRaised, EventRaised", WorkflowStatus.Terminated), (_rig.Turn("a"), _rig.Info("a")!.Status));
    }

    [Fact]
    public void A_child_that_begins_after_a_cancellation_does_not_hold_back_the_event()
    {
        _rig.Turn("a", Child(0, "c"));
        _rig.Turn("c");
        _rig.Do(new CancelWorkflow("a", null));
        _rig.Turn("c", End());
        _rig.Turn("a", Child(1, "d"));

        Assert.Equal(WorkflowNames.Cancel, _rig.TurnOf("a").New[^1].Name);
    }

    [Fact]
    public void A_waiting_compensation_can_be_a_step_of_an_outer_scope()
    {
        _rig.Turn("a", Tagged(0, "charge", WorkflowTags.Scope, "1/2"));
        var charge = Assert.Single(_rig.Held());
        Poke(Tagged(1, "void", WorkflowTags.Undoes, "1/2", WorkflowTags.Scope, "1"));
        _rig.Do(new AbandonWork(charge.Token, WorkKind.Activity, "no"));
        Poke(Refund);

        _rig.Pass(WaitMs);
        Assert.Equal("refund", _rig.Running());
    }

    private static WorkflowEvent ToSelf(int task, string name) => new(Kind.EventSent) { TaskId = task, Target = "a", Name = name };

    private void Poke(params WorkflowEvent[] actions)
    {
        _rig.Do(new RaiseWorkflowEvent("a", "poke", null));
        _rig.Turn("a", actions);
    }
}
