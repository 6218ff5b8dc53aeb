using ActorCluster.Core;
using Xunit;

namespace ActorCluster.Tests;

public sealed class ClusterClockTests
{
    private const long Month = 30L * 86_400_000;

    private static readonly NodeId s_n2 = new("n2");
    private static readonly NodeId s_n3 = new("n3");

    private readonly Machine _machine = new();
    private readonly ClusterClock _clock;

    public ClusterClockTests() => _clock = new ClusterClock(_machine);

    private long ErrorMs => _clock.Now.ToUnixTimeMilliseconds() - _machine.TrueUnixMs;

    [Theory]
    [InlineData(Month, 0, "ahead of")]
    [InlineData(-Month, 0, "behind")]
    [InlineData(9_000, 9_000, null)]
    public void A_follower_goes_by_the_leader_as_soon_as_its_own_clock_is_far_off(long offMs, long errorMs, string? warning)
    {
        _clock.Hear(s_n2, _machine.TrueUnixMs);
        _clock.Follow(s_n2);
        (_machine.PassedMs, _machine.OffMs) = (500, offMs);
        Assert.Equal(errorMs, ErrorMs);
        Assert.Equal(warning is not null, _clock.Warning?.Contains(warning!, StringComparison.Ordinal) ?? false);
    }

    [Theory]
    [InlineData(Month, 0, 0, 0)]
    [InlineData(0, Month, 0, 0)]
    [InlineData(0, -Month, Month, 0)]
    [InlineData(0, Month, Month, Month)]
    public void A_leader_goes_by_the_median(long own, long second, long third, long errorMs)
    {
        _machine.OffMs = own;
        _clock.Hear(s_n2, _machine.TrueUnixMs + second);
        _clock.Hear(s_n3, _machine.TrueUnixMs + third);
        _clock.Lead([s_n2, s_n3]);
        Assert.Equal(errorMs, ErrorMs);
    }

    [Fact]
    public void The_time_so_far_decides_between_two_voters()
    {
        _clock.Hear(s_n3, _machine.TrueUnixMs);
        _clock.Follow(s_n3);
        _clock.Hear(s_n2, _machine.TrueUnixMs - Month);
        _clock.Lead([s_n2]);
        Assert.Equal(0, ErrorMs);
    }

    [Fact]
    public void A_member_that_is_left_alone_goes_by_its_own_clock()
    {
        _clock.Hear(s_n2, _machine.TrueUnixMs + Month);
        _clock.Follow(s_n2);
        _clock.Lead([]);
        Assert.Equal((0, null), (ErrorMs, _clock.AgreedUnixMs));
    }

    [Fact]
    public void Messages_that_waited_during_a_pause_do_not_set_the_time_back_but_a_leader_that_keeps_to_it_does()
    {
        _clock.Hear(s_n2, _machine.TrueUnixMs);
        _machine.PassedMs = 60_000;
        _clock.Hear(s_n2, _machine.TrueUnixMs - 60_000);
        _clock.Follow(s_n2);
        Assert.Equal(0, ErrorMs);

        _machine.PassedMs += 2_000;
        _clock.Hear(s_n2, _machine.TrueUnixMs - 60_000);
        _clock.Follow(s_n2);
        Assert.Equal(-60_000, ErrorMs);
    }

    private sealed class Machine : TimeProvider
    {
        public long PassedMs { get; set; }

        public long OffMs { get; set; }

        public long TrueUnixMs => 1_800_000_000_000 + PassedMs;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => PassedMs;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(TrueUnixMs + OffMs);
    }
}
