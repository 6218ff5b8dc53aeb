using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using ActorCluster.Replication.Peers;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

/// <summary>
/// A role counted its ticks by one look at the clock and told its rules what the clock shows by another. Where its thread was kept waiting in between, the ticks that ended
/// meanwhile were shown, and then counted as well: the rules' clock went ahead for good, so that their promises ended too early and an answer called itself younger than it was.
/// </summary>
public sealed class TickCountedTwiceSpec : PatientTestKit
{
    private readonly MemberFixture _member;

    public TickCountedTwiceSpec()
        : base(HandScheduler.Hocon) => _member = new MemberFixture(this);

    [Fact]
    public void A_tick_that_ends_between_two_looks_at_the_clock_is_counted_once()
    {
        var scheduler = (HandScheduler)Sys.Scheduler;
        _member.Start(N1, N2, N3);
        _member.Hear(N2, new AppendRequest(new Term(1), Id(1, 1), [], LogIndex.Zero, 0));
        _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages.OfType<AppendReply>().Any());

        scheduler.MovesAfterLook = TimeSpan.FromMilliseconds(3);
        for (var i = 0; i < 50; i++)
        {
            _member.Hear(N2, new AppendRequest(new Term(1), Id(1, 1), [], LogIndex.Zero, i + 1));
            var reply = _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages.OfType<AppendReply>().Any()).Messages.OfType<AppendReply>().Last();
            var ticks = scheduler.HighResMonotonicClock / _member.Settings.Raft.Tick;
            Assert.True(long.Parse(reply.Stamps.SentAt.ToString()) <= ticks, $"the rules' clock shows {reply.Stamps.SentAt} after {ticks} ticks");
        }
    }
}
