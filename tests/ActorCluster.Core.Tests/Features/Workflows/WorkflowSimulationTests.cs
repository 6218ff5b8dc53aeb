using System.Text.RegularExpressions;
using Xunit;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class WorkflowSimulationTests
{
    [Fact]
    public void Workflows_keep_their_invariants_through_faults()
    {
        List<WorkflowSimulation> runs =
            [.. Tier.Seeds(1, Tier.Pick(10, 500)).Select(seed => new WorkflowSimulation((ulong)seed, WorkflowBug.None))];
        runs.ForEach(run => run.Run());

        Assert.True(runs.Sum(run => run.StaleResponses) > runs.Count, "the faults should produce stale responses");
        Assert.True(runs.Sum(run => run.LateResults) > runs.Count / 4, "the faults should produce late results");
        Assert.True(runs.Sum(run => run.Mismatches) > runs.Count, "the deployments should produce mismatches");
        Assert.True(runs.Sum(run => run.EarlyTurns) > runs.Count, "some early turns should count");
        Assert.True(runs.Sum(run => run.DroppedEarlyTurns) > runs.Count, "the faults should outdate early turns");
    }

    [Theory]
    [InlineData(WorkflowBug.ResultLeavesItsItem, "a result is recorded twice")]
    [InlineData(WorkflowBug.AnyLeaseOfTheTurnCounts, "a stale worker was accepted")]
    [InlineData(WorkflowBug.LateResultIsDropped, "the first result was dropped")]
    [InlineData(WorkflowBug.SuspendedInstanceDropsTimers, "a rollback has not helped|a timer is lost")]
    [InlineData(WorkflowBug.ChangedCodeHasEffects, "a commit has taken effect twice")]
    [InlineData(WorkflowBug.EarlyTurnFitsAnyHistory, "an outdated turn has counted")]
    public void A_planted_bug_is_found(WorkflowBug bug, string finding)
    {
        var failures = Enumerable.Range(1, 20).Select(seed => Record.Exception(new WorkflowSimulation((ulong)seed, bug).Run)?.Message);

        Assert.Contains(failures, failure => Regex.IsMatch(failure ?? "", finding));
    }
}
