using Xunit;

namespace ActorCluster.Core.Tests.Kafka;

public sealed class LoopSimulationTests
{
    [Fact]
    public void A_loop_that_consumes_transforms_and_produces_is_exact_for_every_reader_under_seeds() =>
        Assert.All(Tier.Seeds(0, Tier.Pick(10, 500)), seed => Assert.Empty(new LoopSimulation(seed, LoopBug.None).Run()));

    [Theory]
    [InlineData(LoopBug.BatchLosesItsFlag, Anomaly.AbortedRead)]
    [InlineData(LoopBug.TimeoutCountsAsStored, Anomaly.LostWrite)]
    [InlineData(LoopBug.OffsetsAreDropped, Anomaly.Duplicate)]
    [InlineData(LoopBug.LateEndIsTrusted, Anomaly.TornTransaction)]
    [InlineData(LoopBug.LateBatchIsTrusted, Anomaly.AbortedRead)]
    public void A_planted_bug_is_found(LoopBug bug, Anomaly anomaly) =>
        Assert.Contains(Enumerable.Range(0, 50), seed => new LoopSimulation(seed, bug).Run().Contains(anomaly));
}
