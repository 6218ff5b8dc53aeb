using ActorCluster.Core.Raft;
using ActorCluster.Replication.Roles;
using Xunit;

namespace ActorCluster.Tests.Replication;

public sealed class BatchPaceTests
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);

    private readonly HandClock _clock = new();
    private readonly BatchPace _pace;

    public BatchPaceTests() => _pace = new BatchPace(_clock, Tick);

    [Fact]
    public void The_first_batch_waits_for_none() => Assert.True(_pace.MayAppend(LogIndex.Zero));

    [Fact]
    public void A_batch_waits_until_a_near_majority_has_the_one_before()
    {
        _pace.Appended(new LogIndex(5));
        Assert.False(_pace.MayAppend(new LogIndex(4)));

        _clock.HighResMonotonicClock += Tick / 2;
        Assert.True(_pace.MayAppend(new LogIndex(5)));
        _pace.Appended(new LogIndex(9));
        Assert.False(_pace.MayAppend(new LogIndex(5)));
    }

    [Fact]
    public void A_majority_that_is_far_away_is_not_waited_for_until_it_is_near_again()
    {
        _pace.Appended(new LogIndex(5));
        _clock.HighResMonotonicClock += Tick;
        Assert.True(_pace.MayAppend(new LogIndex(5)));

        _pace.Appended(new LogIndex(6));
        Assert.True(_pace.MayAppend(new LogIndex(5)));
        _clock.HighResMonotonicClock += Tick / 2;
        _pace.Appended(new LogIndex(7));
        Assert.True(_pace.MayAppend(new LogIndex(6)));

        _pace.Appended(new LogIndex(8));
        Assert.False(_pace.MayAppend(new LogIndex(7)));
    }
}
