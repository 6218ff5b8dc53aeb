using Xunit;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts.Decisions;

/// <summary>Ann gets 100, and moves them to Bob. Each case adds a decision that needs 50 in both accounts together.</summary>
public sealed class DecisionHistoryTests
{
    private static readonly DecisionPlan Fill = new("fill", DecisionSite.Request, [new("ann", 100)]);
    private static readonly DecisionPlan Move = new("move", DecisionSite.Request, [new("ann", -100), new("bob", 100)]);
    private static readonly DecisionPlan Check = new("check", DecisionSite.Request, [new("bob", 0), new("ann", 0)], LeastTotal: 50);
    private static readonly Posting[] Postings = [new("ann", "", "fill", 100), new("ann", "", "move", -100), new("bob", "", "move", 100)];

    [Theory]
    [InlineData(false, 1, 0, 3, null)]
    [InlineData(true, 0, 0, 1, null)]
    [InlineData(true, 2, 0, 3, DecisionHistory.NoInstant)]
    [InlineData(true, 0, 0, 3, DecisionHistory.OutOfOrder)]
    [InlineData(true, 1, 0, 3, DecisionHistory.WrongOutcome)]
    public void An_outcome_needs_an_instant_during_its_call(bool isRefused, int eventsOfAnn, int eventsOfBob, int began, string? violation)
    {
        var seen = new Dictionary<string, AccountState>
        {
            ["ann"] = new(eventsOfAnn, eventsOfAnn == 1 ? 100 : 0),
            ["bob"] = new(eventsOfBob, Balance: 0),
        };

        var call = new DecisionCall(Check, isRefused ? DecisionEnd.Refused : DecisionEnd.Done, seen, began, Ended: 9);

        Assert.Equal(violation, Judge(Postings, call));
    }

    [Fact]
    public void A_decision_has_one_whole_commit_or_none()
    {
        var unknown = new DecisionCall(Move with { Id = "back", Steps = [new("bob", -1), new("ann", 1)] }, DecisionEnd.Unknown, [], 6, 7);
        Posting[] back = [new("bob", "", "back", -1), new("ann", "", "back", 1)];

        Assert.Null(Judge(Postings, unknown));
        Assert.Null(Judge([.. Postings, .. back], unknown));
        Assert.Equal(DecisionHistory.WrongOutcome, Judge([.. Postings, back[0]], unknown));
        Assert.Equal(DecisionHistory.WrongOutcome, Judge([.. Postings, .. back, .. back], unknown));
        Assert.Equal(DecisionHistory.NotOnce, Judge([.. Postings, back[0], new("cy", "", "other", 1), back[1]], unknown));
        Assert.Equal(DecisionHistory.Stray, Judge([.. Postings, .. back], unknown with { End = DecisionEnd.Failed }));
    }

    private static string? Judge(Posting[] postings, DecisionCall added)
    {
        DecisionCall[] calls =
        [
            new(Fill, DecisionEnd.Done, new() { ["ann"] = default }, Began: 0, Ended: 2),
            new(Move, DecisionEnd.Done, new() { ["ann"] = new(1, 100), ["bob"] = default }, Began: 4, Ended: 5),
            added,
        ];
        return new DecisionHistory(calls, postings).FindViolations().SingleOrDefault()?.Split(':')[0];
    }
}
