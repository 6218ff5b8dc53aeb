using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.Core.Tests.Paxos;

public sealed class AcceptorTests
{
    private static readonly Voter[] Voters = [new(new NodeId("n1"), 1), new(new NodeId("n2"), 2), new(new NodeId("n3"), 3)];
    private static readonly LogIndex One = new(1);
    private readonly List<PaxosEvent> journal = [];
    private Acceptor acceptor = new();

    public AcceptorTests() => Step(new Enter(new Eras(One, [new Era(One, Voters)])));

    [Fact]
    public void A_promise_holds_after_a_restart()
    {
        Assert.IsType<Promise>(Step(new Prepare(One, "k", Ballot(5, "n2"))));
        Restart();
        Assert.Equal(new Refused(One, "k", Ballot(4, "n3"), Ballot(5, "n2")), Step(new Prepare(One, "k", Ballot(4, "n3"))));
        Assert.Equal(new Refused(One, "k", Ballot(4, "n3"), Ballot(5, "n2")), Step(Accept(Ballot(4, "n3"), 1)));
    }

    [Fact]
    public void An_acceptance_is_said_again_after_its_next_ballot_was_promised()
    {
        var accept = Accept(Ballot(1, "n1"), 1) with { Next = Ballot(2, "n1") };
        Assert.Equal(new Accepted(One, "k", Ballot(1, "n1")), Step(accept));
        Assert.Equal(new Accepted(One, "k", Ballot(1, "n1")), Step(accept));
        Assert.IsType<Refused>(Step(Accept(Ballot(1, "n2"), 2)));
    }

    [Fact]
    public void Promises_and_deleted_registers_count_as_no_values()
    {
        Step(new Prepare(One, "other", Ballot(1, "n1")));
        Step(Accept(Ballot(1, "n1"), 1));
        Restart();
        Assert.Equal(1, acceptor.ValueCount);

        Step(Accept(Ballot(3, "n1"), 2) with { State = new RegisterState(2, null, [], Core.Paxos.Ballot.Zero) });

        Assert.Equal((2, 0), (acceptor.Count, acceptor.ValueCount));
    }

    [Fact]
    public void A_late_message_does_not_bring_a_forgotten_register_back()
    {
        Step(Accept(Ballot(1, "n1"), 1));
        Step(Accept(Ballot(3, "n1"), 2) with { State = new RegisterState(2, null, [], Core.Paxos.Ballot.Zero) });
        Step(new Forget(One, "k", Ballot(3, "n1")));
        Assert.Equal(0, acceptor.Count);
        Restart();
        Assert.IsType<Refused>(Step(Accept(Ballot(2, "n2"), 1)));
        Assert.Equal(2, Assert.IsType<Promise>(Step(new Prepare(One, "k", Ballot(4, "n2")))).Floor.Version);
    }

    [Fact]
    public void A_deletion_that_was_overwritten_is_not_forgotten()
    {
        Step(Accept(Ballot(3, "n1"), 2) with { State = new RegisterState(2, null, [], Core.Paxos.Ballot.Zero) });
        Step(Accept(Ballot(4, "n1"), 3));
        Step(new Forget(One, "k", Ballot(3, "n1")));
        Assert.Equal(1, acceptor.Count);
    }

    [Fact]
    public void A_proposal_of_an_earlier_era_is_answered_with_the_present_one()
    {
        var later = new Era(new LogIndex(9), Voters[..2]);
        Step(new Enter(Eras.None.With(later)));
        Assert.Equal(later.Index, Assert.IsType<Entered>(Step(new Prepare(One, "k", Ballot(5, "n2")))).Eras.Index);
    }

    [Fact]
    public void What_is_written_anew_says_all_that_the_journal_said()
    {
        Step(Accept(Ballot(1, "n1"), 1));
        Step(new Prepare(One, "k", Ballot(7, "n2")));
        Step(new Prepare(One, "other", Ballot(8, "n2")));
        var anew = acceptor.Rewrite(["k", "other"]);
        journal.Clear();
        journal.AddRange(anew);
        Restart();
        Assert.Equal(1, acceptor.Count);
        Assert.Equal(Ballot(7, "n2"), Assert.IsType<Refused>(Step(new Prepare(One, "k", Ballot(6, "n3")))).Promised);
        Assert.IsType<Refused>(Step(new Prepare(One, "other", Ballot(7, "n3"))));
    }

    private static Ballot Ballot(long round, string proposer) => new(round, new NodeId(proposer), 1);

    private static Accept Accept(Ballot ballot, long version) =>
        new(One, "k", ballot, new RegisterState(version, "v"u8.ToArray(), [ballot], Core.Paxos.Ballot.Zero), Core.Paxos.Ballot.Zero);

    private ProposerMessage? Step(AcceptorMessage message)
    {
        var (persist, send) = acceptor.Step(message);
        journal.AddRange(persist);
        return send.SingleOrDefault();
    }

    private void Restart()
    {
        acceptor = new Acceptor();
        journal.ForEach(acceptor.Recover);
    }

    [Fact]
    public void A_register_with_many_writers_hides_only_writes_that_are_older_than_theirs()
    {
        var state = Enumerable.Range(1, RegisterState.MaxWriters + 1)
            .Aggregate(RegisterState.Absent, (before, i) => before.Write(new byte[1], i, Ballot(i, $"n{i}")));
        Assert.True(state.MayHideWriteOf(Ballot(1, "n1")));
        Assert.False(state.MayHideWriteOf(Ballot(100, "n1")));
    }
}
