using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Reading;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class SlotDeadlockTests
{
    private readonly WorkflowRig _rig = new();

    public SlotDeadlockTests() => _rig.Connect();

    [Fact]
    public void Parents_are_a_problem_only_while_they_hold_all_slots()
    {
        _rig.Limit(new(MaxConcurrent: 2), kind: WorkKind.Turn);
        _rig.Start("a");
        _rig.Start("b");
        Call("a", "flow");
        Assert.Empty(Deadlocked());

        Call("b", "flow");
        Assert.Equal(["a", "b"], Deadlocked());
        _rig.Limit(new(MaxConcurrent: 3), LimitChange.Set, WorkKind.Turn);
        Assert.Empty(Deadlocked());
    }

    [Fact]
    public void A_grandparent_can_hold_the_only_slot_of_a_key()
    {
        _rig.Limit(new(MaxConcurrentPerKey: 1, KeyFrom: "$"), kind: WorkKind.Turn);
        _rig.Start("a");
        _rig.Do(new StartWorkflow("b", "flow", "2"));
        Call("a", "other");
        Call("b", "other");
        Call("a+", "flow");

        Assert.Equal(["a"], Deadlocked());
    }

    [Fact]
    public void Two_workflows_can_hold_the_slots_of_each_others_children()
    {
        _rig.Limit(new(MaxConcurrent: 1), kind: WorkKind.Turn);
        _rig.Do(new ChangeLimit(WorkKind.Turn, "other", LimitChange.Set, new(MaxConcurrent: 1)));
        _rig.Start("a");
        _rig.Start("b", "other");
        Call("a", "other");
        Assert.Empty(Deadlocked());

        Call("b", "flow");
        Assert.Equal(["a", "b"], Deadlocked());
    }

    private void Call(string parent, string workflow) => _rig.Turn(parent, Child(0, parent + "+") with { Name = workflow });

    private IEnumerable<string> Deadlocked() =>
        _rig.Ask<WorkflowPage>(new WorkflowsQuery(Limit: 10) { Waits = WaitDepth.ForList, Problems = [WaitProblem.Deadlock] })
            .Workflows.Select(each => each.Id).Order(StringComparer.Ordinal);
}
