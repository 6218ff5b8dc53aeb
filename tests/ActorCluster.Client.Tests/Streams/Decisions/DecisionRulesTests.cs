using ActorCluster.Client;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Values;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

public sealed class DecisionRulesTests
{
    private static readonly FailedCondition Seat = new(FailedCondition.OfStream, "seats", "1", Number: 0);

    [Theory]
    [InlineData(ErrorCodes.Unavailable, nameof(Verdict.Outage))]
    [InlineData(ErrorCodes.NoSpace, nameof(Verdict.Outage))]
    [InlineData(ErrorCodes.TooManyRequests, nameof(Verdict.Outage))]
    [InlineData(ErrorCodes.PermissionDenied, nameof(Verdict.Outage))]
    [InlineData(ErrorCodes.OutcomeUnknown, nameof(Verdict.Unknown))]
    [InlineData(ErrorCodes.Invalid, nameof(Verdict.Refused))]
    [InlineData(ErrorCodes.TooLarge, nameof(Verdict.Refused))]
    public void Any_failure_but_a_conflict_is_judged_by_its_code(string code, string verdict) =>
        Assert.Equal(verdict, $"{DecisionRules.Judge(Failed(code) with { Condition = Seat }, lostBefore: null)}");

    [Fact]
    public void An_applied_commit_is_done() => Assert.Equal(Verdict.Done, DecisionRules.Judge(DecisionAttempt.Done, Seat));

    [Fact]
    public void An_exception_of_the_code_is_a_refusal_whatever_its_own_code_is() => Assert.Equal(
        Verdict.Refused, DecisionRules.Judge(DecisionAttempt.Thrown(new ActorClusterException(ErrorCodes.Unavailable, "")), null));

    [Fact]
    public void A_conflict_is_a_lost_race_unless_its_condition_has_just_failed_or_it_has_none()
    {
        var conflict = Failed(ErrorCodes.Conflict) with { Condition = Seat };

        Assert.Equal(Verdict.LostRace, DecisionRules.Judge(conflict, lostBefore: null));
        Assert.Equal(Verdict.LostRace, DecisionRules.Judge(conflict, Seat with { Key = "2" }));
        Assert.Equal(Verdict.LostRace, DecisionRules.Judge(conflict, Seat with { Number = 1 }));
        Assert.Equal(Verdict.Refused, DecisionRules.Judge(conflict, Seat));
        Assert.Equal(Verdict.Refused, DecisionRules.Judge(conflict with { Condition = null }, Seat));
    }

    [Fact]
    public void An_outdated_load_is_always_a_lost_race() =>
        Assert.Equal(Verdict.LostRace, DecisionRules.Judge(DecisionAttempt.Outdated("") with { Condition = Seat }, Seat));

    [Fact]
    public void A_conflict_after_a_lost_response_is_an_unknown_outcome() => Assert.Equal(
        Verdict.Unknown, DecisionRules.Judge(Failed(ErrorCodes.Conflict) with { Condition = Seat, MayBeDone = true }, lostBefore: null));

    [Theory]
    [InlineData(1, 1, 0)]
    [InlineData(20, 1, 25)]
    [InlineData(20, 0.4, 10)]
    [InlineData(99, 1, 200)]
    public void A_loser_backs_off_only_if_it_keeps_losing(int losses, double random, int pauseMs) =>
        Assert.Equal(pauseMs, DecisionRules.PauseAfter(losses, random).TotalMilliseconds);

    [Theory]
    [InlineData(1, 300, 0)]
    [InlineData(2, 300, 600)]
    [InlineData(24, 10, 0)]
    [InlineData(25, 10, 20)]
    [InlineData(2, 499, 998)]
    [InlineData(2, 500, 0)]
    public void Other_instances_wait_for_a_decision_that_keeps_losing_unless_it_is_very_slow(int losses, int tookMs, int claimMs) =>
        Assert.Equal(claimMs, DecisionRules.ClaimAfter(losses, TimeSpan.FromMilliseconds(tookMs)).TotalMilliseconds);

    private static DecisionAttempt Failed(string code) => DecisionAttempt.Of(new(code, "it has failed"));
}
