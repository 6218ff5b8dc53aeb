using Xunit;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class StateWaitSimulationTests
{
    [Fact]
    public void No_wait_misses_a_state_or_times_out_without_a_look()
    {
        List<StateWaitSimulation> runs =
            [.. Tier.Seeds(1, Tier.Pick(10, 300)).Select(seed => new StateWaitSimulation((ulong)seed, WaitBug.None))];
        runs.ForEach(run => run.Run());

        Assert.True(runs.Sum(run => run.OvertakenLooks) > runs.Count, "streams should change between looks and their responses");
        Assert.True(runs.Sum(run => run.Timeouts) > runs.Count, "some waits should time out");
        Assert.True(runs.Sum(run => run.SharedLooks) > runs.Count, "some waits should share a look");
    }

    [Theory]
    [InlineData(WaitBug.ChangeAfterLookIsMissed, "a wake-up is lost")]
    [InlineData(WaitBug.ErasureWakesNothing, "a wake-up is lost")]
    [InlineData(WaitBug.OnlyTheCurrentStateIsTested, "a state is missed")]
    [InlineData(WaitBug.SharedLookPassesAll, "and still open")]
    [InlineData(WaitBug.DeadlineNeedsNoLook, "has timed out without a late look")]
    public void A_planted_bug_is_found(WaitBug bug, string finding)
    {
        var failures = Enumerable.Range(1, 20).Select(seed => Record.Exception(new StateWaitSimulation((ulong)seed, bug).Run)?.Message);

        Assert.Contains(failures, failure => failure?.Contains(finding, StringComparison.Ordinal) == true);
    }
}
