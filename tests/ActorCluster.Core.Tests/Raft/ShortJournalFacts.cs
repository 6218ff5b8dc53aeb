using ActorCluster.Core.Raft;
using Xunit;
using static ActorCluster.Core.Tests.Raft.RaftFacts;

namespace ActorCluster.Core.Tests.Raft;

/// <summary>A member whose log ends at 1@1, though it had applied 3@2.</summary>
public sealed class ShortJournalFacts
{
    [Theory]
    [InlineData(1, 9, false)]
    [InlineData(2, 2, false)]
    [InlineData(2, 3, true)]
    [InlineData(3, 4, true)]
    public void It_votes_only_for_a_log_that_reaches_what_it_had_applied(long term, long index, bool isGranted)
    {
        var role = AfterSilence(Start());

        var preVote = role.Step(From("n1", new PreVoteRequest(new Term(4), Id(term, index))));
        Assert.Equal(isGranted, preVote.Send.Select(sent => sent.Message).OfType<PreVoteReply>().Single().Granted);
        var vote = role.Step(From("n1", new VoteRequest(new Term(4), Id(term, index), false, Stamp.None)));
        Assert.Equal(isGranted, vote.SendAfterPersist.Select(sent => sent.Message).OfType<VoteReply>().Single().Granted);
    }

    [Fact]
    public void It_stands_only_after_it_has_caught_up()
    {
        var role = Start();
        foreach (var (previous, next) in new[] { (Id(1, 1), Id(2, 2)), (Id(2, 2), Id(2, 3)) })
        {
            Assert.Equal(Id(2, 3), Assert.IsType<Follower>(AfterSilence(role)).Missing);
            var append = new AppendRequest(new Term(2), previous, [new Entry(next, EntryKind.NoOp, default)], LogIndex.Zero, 0);
            role = role.Step(From("n1", append)).Next;
        }

        Assert.Null(Assert.IsType<Candidate>(AfterSilence(role)).Missing);
    }

    private static Role Start()
    {
        NodeId[] names = [new("n1"), new("n2"), new("n3")];
        var state = PersistedState.Of(Bootstrap.Events(new Configuration(names)));
        state.Applied = Id(2, 3);
        return Core.Raft.Raft.Start(names[1], state, null, Options, 5);
    }

    private static Role AfterSilence(Role role) =>
        Enumerable.Range(0, 3 * Options.MaxElectionTimeoutTicks).Aggregate(role, (now, _) => now.Step(Input.Tick.Instance).Next);
}
