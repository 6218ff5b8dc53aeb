using ActorCluster.Client;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Values;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

public sealed class DecisionRunnerTests
{
    private static readonly DecisionAttempt Full = DecisionAttempt.Of(new(ErrorCodes.NoSpace, "the disk is full"));

    [Fact]
    public async Task A_condition_is_compared_only_with_that_of_the_attempt_before()
    {
        var runner = new Scripted([Lost(1), Lost(2), Lost(1), Full, Lost(1), Lost(1), DecisionAttempt.Done]) { Outlasts = true };

        Assert.Equal(ErrorCodes.Conflict, (await Assert.ThrowsAsync<ActorClusterException>(runner.RunAsync)).Code);
        Assert.Equal(["lost 1", "lost 2", "lost 3", "Outage 4", "lost 5"], runner.Waits);
    }

    [Fact]
    public async Task Each_hundredth_lost_race_is_left_to_the_caller()
    {
        var runner = new Scripted([.. Enumerable.Range(1, 250).Select(Lost), DecisionAttempt.Done]) { Outlasts = true };

        await runner.RunAsync();

        Assert.Equal(["LostRace 100", "LostRace 200"], runner.Waits.Where(wait => !wait.StartsWith("lost", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_caller_that_cannot_wait_gets_the_outage_or_the_hundredth_conflict()
    {
        var lost = await Assert.ThrowsAsync<ActorClusterException>(new Scripted([.. Enumerable.Range(1, 100).Select(Lost)]).RunAsync);

        Assert.Equal((ErrorCodes.Conflict, "other writers came first 100 times: version 100"), (lost.Code, lost.Message));
        Assert.Same(Full.Cause, await Record.ExceptionAsync(new Scripted([Full]).RunAsync));
    }

    [Fact]
    public async Task A_commit_that_may_be_applied_is_not_decided_again()
    {
        var unknown = DecisionAttempt.Of(new OutcomeUnknownException("the node is gone"));

        await Assert.ThrowsAsync<OutcomeUnknownException>(new Scripted([Lost(1) with { MayBeDone = true }, DecisionAttempt.Done]).RunAsync);
        Assert.Same(unknown.Cause, await Record.ExceptionAsync(new Scripted([unknown, DecisionAttempt.Done]).RunAsync));
    }

    private static DecisionAttempt Lost(int version) =>
        DecisionAttempt.Of(new(ErrorCodes.Conflict, $"version {version}") { Condition = new(FailedCondition.OfStream, "t", "k", version) });

    private sealed class Scripted(DecisionAttempt[] attempts) : DecisionRunner
    {
        public bool Outlasts { get; init; }

        public List<string> Waits { get; } = [];

        protected override Task<DecisionAttempt> AttemptAsync() => Task.FromResult(attempts[Number - 1]);

        protected override Task<bool> WaitAfterLossAsync(DecisionAttempt lost)
        {
            Waits.Add($"lost {Number}");
            return base.WaitAfterLossAsync(lost);
        }

        protected override Task<bool> OutlastAsync(Verdict verdict, DecisionAttempt attempt)
        {
            Waits.Add($"{verdict} {Number}");
            return Outlasts ? Task.FromResult(true) : base.OutlastAsync(verdict, attempt);
        }
    }
}
