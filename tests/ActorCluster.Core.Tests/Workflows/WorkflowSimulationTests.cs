using Xunit;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class WorkflowSimulationTests
{
    [Fact]
    public void Workflows_keep_their_invariants_through_faults()
    {
        List<WorkflowSimulation> runs =
            [.. Enumerable.Range(1, Tier.Pick(10, 500)).Select(seed => new WorkflowSimulation((ulong)seed, WorkflowBug.None))];
        runs.ForEach(run => run.Run());

        Assert.True(runs.Sum(run => run.StaleResponses) > runs.Count, "the faults should produce stale responses");
    }

    [Theory]
    [InlineData(WorkflowBug.ResultLeavesItsItem, "a result is recorded twice")]
    [InlineData(WorkflowBug.AnyLeaseOfTheItemCounts, "a stale worker was accepted")]
    [InlineData(WorkflowBug.SuspendedInstanceDropsTimers, "a timer is lost")]
    public void A_planted_bug_is_found(WorkflowBug bug, string finding)
    {
        var failures = Enumerable.Range(1, 20).Select(seed => Record.Exception(new WorkflowSimulation((ulong)seed, bug).Run));

        Assert.Contains(finding, failures.FirstOrDefault(failure => failure is not null)?.Message);
    }
}
