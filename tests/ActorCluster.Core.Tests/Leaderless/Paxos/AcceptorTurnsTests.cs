using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.Core.Tests.Paxos;

/// <summary>One acceptor, and proposers that want the same register.</summary>
public sealed class AcceptorTurnsTests
{
    private const int Patience = 3;
    private static readonly Voter[] Voters = [new(new NodeId("n1"), 1), new(new NodeId("n2"), 2), new(new NodeId("n3"), 3)];
    private static readonly LogIndex One = new(1);
    private readonly AcceptorTurns turns = new(new Acceptor().Step, Patience);

    public AcceptorTurnsTests() => turns.Step(Voters[0], new Enter(new Eras(One, [new Era(One, Voters)])));

    [Fact]
    public void A_proposer_waits_until_the_proposal_before_it_has_come()
    {
        Assert.Equal(["n1 is promised 1"], Prepare(1, 1));
        Assert.Empty(Prepare(2, 3));
        Assert.Empty(Prepare(3, 2));
        Assert.True(turns.IsWaiting);
        Assert.Equal(["n1 is accepted at 1", "n3 is promised 2"], Accept(1, 1));
        Assert.Equal(["n3 is accepted at 2", "n2 is promised 3"], Accept(3, 2));
        Assert.False(turns.IsWaiting);
    }

    [Fact]
    public void An_earlier_ballot_is_refused_at_once()
    {
        Prepare(2, 2);
        Assert.Equal(["n1 is refused 1"], Prepare(1, 1));
    }

    [Fact]
    public void Patience_ends()
    {
        Prepare(1, 1);
        Prepare(2, 2);
        Assert.Empty(Describe(turns.Tick(Patience - 1)));
        Assert.Equal(["n2 is promised 2"], Describe(turns.Tick(Patience)));
        Assert.Equal(["n1 is refused 1"], Accept(1, 1));
    }

    [Fact]
    public void Nobody_waits_for_a_proposer_that_is_lost_or_has_given_up()
    {
        Prepare(1, 1);
        Prepare(2, 2);
        Prepare(3, 3);
        Assert.Equal(["n2 is promised 2"], Describe(turns.Lose(Voters[0].Name)));
        Assert.Equal(["n3 is promised 3"], Describe(turns.Step(Voters[1], new Forget(One, "k", Ballot(2, 2)))));
    }

    [Fact]
    public void A_proposer_that_begins_anew_goes_behind_those_that_wait()
    {
        Prepare(1, 1);
        Prepare(2, 2);
        Assert.Equal(["n2 is promised 2"], Prepare(1, 3));
        Assert.Equal(["n2 is accepted at 2", "n1 is promised 3"], Accept(2, 2));
    }

    [Fact]
    public void A_prepare_that_is_said_again_is_answered_again()
    {
        Prepare(1, 1);
        Assert.Equal(["n1 is promised 1"], Prepare(1, 1));
    }

    private static Ballot Ballot(int proposer, long round) => new(round, Voters[proposer - 1].Name, 1);

    private IEnumerable<string> Prepare(int proposer, long round) => Describe(turns.Step(Voters[proposer - 1], new Prepare(One, "k", Ballot(proposer, round))));

    private IEnumerable<string> Accept(int proposer, long round)
    {
        var state = new RegisterState(round, "v"u8.ToArray(), [Ballot(proposer, round)], Core.Paxos.Ballot.Zero);
        return Describe(turns.Step(Voters[proposer - 1], new Accept(One, "k", Ballot(proposer, round), state, Core.Paxos.Ballot.Zero)));
    }

    private static IEnumerable<string> Describe(IReadOnlyList<AcceptorAnswer> answers) =>
        from answer in answers
        from message in answer.Output.SendAfterPersist
        select $"{answer.To.Name} is " + message switch
        {
            Promise promise => $"promised {promise.Ballot.Round}",
            Accepted accepted => $"accepted at {accepted.Ballot.Round}",
            Refused refused => $"refused {refused.Ballot.Round}",
            _ => message.ToString(),
        };
}
