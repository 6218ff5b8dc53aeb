using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using ActorCluster.Replication.Peers;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

/// <summary>n1 is alone in its cluster, and another cluster counts it as a member of its own.</summary>
public sealed class OtherClusterSpec : PatientTestKit
{
    private const ulong Own = 1;
    private const ulong Other = 2;

    [Fact]
    public async Task A_cluster_that_was_just_created_gives_way_to_one_that_has_a_leader()
    {
        var member = Start(isNew: true);

        Hear(member, new AppendRequest(new Term(7), Id(7, 40), [], LogIndex.Zero, 0));

        await Sys.WhenTerminated.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(NodeFailureKind.Refused, member.Fault.Failure!.Kind);
        Assert.Contains("n1 has just created a cluster of its own", member.Fault.Failure.What);
        Assert.Contains("actorcluster member repair n1", member.Fault.Failure.What);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void An_older_cluster_goes_on_and_warns_and_so_does_a_new_one_where_the_other_has_no_leader(bool isNew, bool isLeader)
    {
        var member = Start(isNew);

        Hear(member, isLeader ? new AppendRequest(new Term(7), Id(7, 40), [], LogIndex.Zero, 0) : new PreVoteRequest(new Term(7), Id(7, 40)));

        AwaitAssert(() => Assert.Contains("n2 at ", Assert.Single(WarningsOf(member))));
        Assert.Contains("belongs to another cluster, 0000000000000002", Assert.Single(WarningsOf(member)));
        Assert.Null(member.Fault.Failure);
        Assert.Empty(member.View.Status(Sys.Scheduler.HighResMonotonicClock + TimeSpan.FromMinutes(1)).Warnings);
    }

    private IReadOnlyList<string> WarningsOf(MemberFixture member) => member.View.Status(Sys.Scheduler.HighResMonotonicClock).Warnings;

    private MemberFixture Start(bool isNew)
    {
        var member = new MemberFixture(this) { IsNew = isNew };
        member.Start(PersistedState.Of(Bootstrap.Events(new Configuration(Given.Settings(N1).Members.Select(founder => founder.Info)), Own)), N1);
        AwaitAssert(() => Assert.NotEqual("recovering", member.View.Member.Role));
        return member;
    }

    private void Hear(MemberFixture member, RaftMessage message)
    {
        var identity = new MemberIdentity(Other, MemberInfo.FounderId(N2), Guid.NewGuid(), new Boot(3, 5));
        member.Role.Tell(new PeerEnvelope(N2, N1, identity, [message]), TestActor);
    }
}
