using ActorCluster.Core.Raft;
using Xunit;
using static ActorCluster.Core.Tests.Raft.IdentityFacts;

namespace ActorCluster.Core.Tests.Raft;

public sealed class FollowerReadTests
{
    private static readonly MemberIdentity Known = IdentityOf("n2", 1, 0x21);

    private readonly Role _leader = Lead();

    [Fact]
    public void A_follower_that_makes_a_quorum_with_the_leader_is_answered_without_a_round()
    {
        Commit();
        Assert.Equal(_leader.Committed, Assert.Single(IndexesFor("n2", Known, _leader.Term)));
    }

    [Fact]
    public void A_leader_that_has_committed_nothing_of_its_term_does_not_answer() => Assert.Empty(IndexesFor("n2", Known, _leader.Term));

    [Fact]
    public void An_asker_whose_vote_would_not_count_confirms_nothing()
    {
        Commit();
        Assert.Empty(IndexesFor("n2", default, _leader.Term));
        Assert.Empty(IndexesFor("n3", IdentityOf("n3", 1, 0x31), _leader.Term));
        Assert.Empty(IndexesFor("n4", IdentityOf("n4", 1, 0x41), _leader.Term));
    }

    [Fact]
    public void An_asker_of_a_later_term_gets_no_index()
    {
        Commit();
        Assert.Null(Assert.Single(IndexesFor("n2", Known, _leader.Term.Next)));
    }

    [Fact]
    public void An_asker_that_has_lost_acknowledged_entries_confirms_nothing()
    {
        Commit();
        var restarted = IdentityOf("n2", 2, 0x22, 0x21);
        Hear(_leader, "n2", new Hello(_leader.Term, [0x21, 0x22]), restarted);
        _leader.Step(new Input.Persisted(_leader.Log.Last));
        _leader.Step(new Input.Persisted(_leader.Log.Last));
        var refusal = Hear(_leader, "n2", Reject(_leader, _leader.Committed.Value), restarted);
        Assert.IsType<IdentityRefused>(Assert.Single(refusal.Send).Message);
        Assert.Empty(IndexesFor("n2", restarted, _leader.Term));
    }

    private void Commit()
    {
        _leader.Step(new Input.Persisted(_leader.Log.Last));
        Hear(_leader, "n2", new AppendReply(_leader.Term, true, _leader.Log.Last.Index, Term.Zero, LogIndex.Zero, 0), Known);
        Assert.Equal(_leader.Log.Last.Index, _leader.Committed);
    }

    private IEnumerable<LogIndex?> IndexesFor(string asker, MemberIdentity identity, Term term) =>
        Hear(_leader, asker, new ReadIndexRequest(term, 1), identity).Send
            .Select(sent => sent.Message).OfType<ReadIndexReply>().Select(reply => reply.Index);
}
