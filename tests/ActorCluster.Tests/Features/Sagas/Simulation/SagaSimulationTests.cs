using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas.Simulation;

/// <summary>The benchmarks' command <c>sagas simulate</c> runs more seeds, and shows the sagas of a single one.</summary>
public class SagaSimulationTests
{
    [Fact]
    public void The_invariants_hold() => Assert.All(Tier.Seeds(1, 8), seed => Assert.NotEmpty(SagaSimulation.Run(seed)));

    [Fact, Long]
    public void The_invariants_hold_and_the_runs_meet_every_outcome()
    {
        var history = Enumerable.Range(1, 40).SelectMany(seed => SagaSimulation.Run(seed)).SelectMany(saga => saga.History);
        Assert.Equal(
            "admitted canceled due failed received refused resumed retry skipped stopped stuck succeeded waiting",
            string.Join(' ', history.Select(entry => entry.Outcome).Distinct().Order()));
    }

    [Fact]
    public void The_same_seed_gives_the_same_sagas()
    {
        Assert.Equal(Run(), Run());

        static string[] Run() => [.. SagaSimulation.Run(7).Select(saga => SagaJson.Of(saga).ToJsonString())];
    }

    [Theory, Long]
    [InlineData(SagaBug.DeposedLeaderMoves, "a deposed leader has moved")]
    [InlineData(SagaBug.ForgetsUnknownOutcomes, "stays without compensation")]
    [InlineData(SagaBug.TimerIsEarly, "woke early")]
    [InlineData(SagaBug.TimerIsLost, "never ends")]
    [InlineData(SagaBug.TimeoutOvertakesSignal, "timed out after its signal")]
    [InlineData(SagaBug.IgnoresPivot, "undone after its pivot")]
    [InlineData(SagaBug.IgnoresLimits, "than the limits allow")]
    [InlineData(SagaBug.ParentIsNotWoken, "never ends")]
    [InlineData(SagaBug.RepeatsUnderAnotherKey, "was done twice")]
    [InlineData(SagaBug.AnnouncesStuckTwice, "and its events are")]
    public void A_planted_bug_is_found(SagaBug bug, string said)
    {
        var failures = Enumerable.Range(1, 200).Select(seed => Record.Exception(() => SagaSimulation.Run(seed, bug))?.Message ?? "");
        Assert.True(failures.Any(failure => failure.Contains(said, StringComparison.Ordinal)), $"no seed finds {bug}");
    }
}
