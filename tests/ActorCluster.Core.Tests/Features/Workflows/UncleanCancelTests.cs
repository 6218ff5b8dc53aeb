using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>With the new defaults, an activity that completes during a cancel needs cleanup after it, or an operator.</summary>
public sealed class UncleanCancelTests
{
    private const string Problem = "has completed during the cancel, and no cleanup ran after it";

    private readonly WorkflowRig _rig = new();

    public UncleanCancelTests()
    {
        _rig.Do(new ConnectWorker(WorkerOf(1) with { Defaults = 10 }));
        _rig.Start("a");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_debit_without_cleanup_is_a_problem_whether_it_ends_before_its_instance_or_later(bool isInTime)
    {
        var debit = CancelDuringDebit("a");
        if (isInTime)
        {
            _rig.Complete(debit, Result());
        }

        _rig.Pass(Compensations.WaitMs);
        _rig.Turn("a", End(WorkflowStatus.Failed));
        if (!isInTime)
        {
            Assert.Empty(_rig.Parked());
            _rig.Complete(debit, Result());
        }

        Assert.Equal($"activity 'debit' {Problem}", Assert.Single(_rig.Parked()).Reason);
    }

    [Fact]
    public void A_debit_whose_result_follows_the_notice_in_the_inbox_is_a_problem()
    {
        _rig.Turn("a", Activity(0, "debit"));
        _rig.Do(new RaiseWorkflowEvent("a", "earlier", null));
        _rig.Do(new CancelWorkflow("a", null));
        _rig.Finish("a", 0, Result());
        _rig.Turn("a");
        _rig.Turn("a", End(WorkflowStatus.Failed));

        Assert.Equal($"activity 'debit' {Problem}", Assert.Single(_rig.Parked()).Reason);
    }

    [Fact]
    public void A_call_of_an_entity_cannot_be_withdrawn_and_is_a_problem()
    {
        _rig.Turn("a", new WorkflowEvent(WorkflowEventKind.EntityCalled) { TaskId = 0, Target = "@a@1", Name = "Add", RequestId = "r" });
        _rig.Do(new CancelWorkflow("a", null));
        _rig.Turn("a", End(WorkflowStatus.Failed));

        Assert.Equal($"operation 'Add' of entity '@a@1' {Problem}", Assert.Single(_rig.Parked()).Reason);
    }

    [Fact]
    public void A_debit_that_fails_is_no_problem()
    {
        _rig.Complete(CancelDuringDebit("a"), Failure());
        _rig.Pass(0);
        _rig.Turn("a", End(WorkflowStatus.Failed));

        Assert.Empty(_rig.Parked());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_child_s_debit_is_left_to_its_parent(bool refunds)
    {
        _rig.Turn("a", Child(0, "c"));
        _rig.Complete(CancelDuringDebit("c"), Result());
        _rig.Pass(0);
        _rig.Turn("a");
        _rig.Turn("c", End(WorkflowStatus.Failed));
        if (refunds)
        {
            _rig.Turn("a", Tagged(1, "refund", WorkflowTags.Undoes, WorkflowTags.Cleanup));
            _rig.Finish("a", 1, Result());
        }

        _rig.Turn("a", End(WorkflowStatus.Failed));

        string[] expected = refunds ? [] : [$"a: activity 'debit' of instance 'c' {Problem}"];
        Assert.Equal(expected, _rig.Parked().Select(item => $"{item.Id}: {item.Reason}"));
    }

    private LeasedItem CancelDuringDebit(string id)
    {
        _rig.Turn(id, Activity(0, "debit"));
        var debit = Assert.Single(_rig.Held());
        _rig.Do(new CancelWorkflow("a", null));
        return debit;
    }
}
