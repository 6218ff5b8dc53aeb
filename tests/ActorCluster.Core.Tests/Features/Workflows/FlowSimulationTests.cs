using Xunit;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class FlowSimulationTests
{
    [Fact]
    public void Lost_workers_and_new_leaders_exceed_no_limit_leak_no_slot_and_starve_no_key() =>
        Assert.All(Tier.Seeds(1, Tier.Pick(8, 200)), seed => new FlowSimulation((ulong)seed, FlowBug.None).Run());

    [Theory]
    [InlineData(FlowBug.NewLeaderForgetsSlots, "too many run at once")]
    [InlineData(FlowBug.NewLeaderForgetsRates, "too many begin in a second")]
    [InlineData(FlowBug.LostWorkerKeepsSlots, "a slot has leaked")]
    [InlineData(FlowBug.SlotEndsWithLease, "too many run at once")]
    [InlineData(FlowBug.LastDeclarationWins, "too many")]
    [InlineData(FlowBug.ClaimsNeverExpire, "a slot has leaked")]
    [InlineData(FlowBug.KeysShareOneQueue, "a key starves")]
    public void A_planted_bug_is_found(FlowBug bug, string finding)
    {
        var failures = Enumerable.Range(1, 20).Select(seed => Record.Exception(new FlowSimulation((ulong)seed, bug).Run)?.Message);

        Assert.Contains(failures, failure => failure?.Contains(finding, StringComparison.Ordinal) == true);
    }
}
