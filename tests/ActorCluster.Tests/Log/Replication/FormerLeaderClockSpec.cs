using ActorCluster.Core.Raft;
using ActorCluster.Replication.Peers;
using Akka.Actor;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

public sealed class FormerLeaderClockSpec() : PatientTestKit(
    "akka.scheduler.implementation = \"ActorCluster.SleepingScheduler, ActorCluster\"")
{
    [Fact]
    public void A_follower_does_not_take_the_wrong_clock_of_a_leader_that_has_stepped_down()
    {
        var member = new MemberFixture(this);
        member.Change = raft => raft with { ElectionTimeoutTicksMin = 3000, ElectionTimeoutTicksMax = 6000 };
        member.Start(N1, N2, N3);

        Hear(new AppendRequest(new Term(2), Id(1, 1), [], LogIndex.Zero, 0), daysAhead: 1);
        Hear(new PreVoteRequest(new Term(3), Id(1, 1)), daysAhead: 30);
        member.Role.Tell(new Identify(0), TestActor);
        ExpectMsg<ActorIdentity>();

        Assert.Equal(1, Math.Round((Sys.Scheduler.Now - DateTimeOffset.UtcNow).TotalDays));

        void Hear(RaftMessage message, int daysAhead) => member.Role.Tell(
            new PeerEnvelope(N2, N1, default(MemberIdentity) with { ClusterId = member.View.ClusterId }, [message])
            {
                UnixMs = DateTimeOffset.UtcNow.AddDays(daysAhead).ToUnixTimeMilliseconds(),
            });
    }
}
