using ActorCluster.Core;
using Xunit;

namespace ActorCluster.Tests.Runtime;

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
        Assert.Equal(warning is null ? [] : [true], _clock.Warnings(0).Select(text => text.Contains(warning!, StringComparison.Ordinal)));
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
        _clock.Lead([s_n2, s_n3], 0);
        Assert.Equal(errorMs, ErrorMs);
    }

    [Fact]
    public void The_time_so_far_decides_between_two_voters()
    {
        _clock.Hear(s_n3, _machine.TrueUnixMs);
        _clock.Follow(s_n3);
        _clock.Hear(s_n2, _machine.TrueUnixMs - Month);
        _clock.Lead([s_n2], 0);
        Assert.Equal(0, ErrorMs);
    }

    [Theory]
    [InlineData(0, -Month)]
    [InlineData(-Month, 0)]
    [InlineData(0, Month)]
    [InlineData(Month, 0)]
    public void After_a_restart_the_log_decides_between_two_voters(long own, long other)
    {
        _machine.OffMs = own;
        _clock.Hear(s_n2, _machine.TrueUnixMs + other);
        _clock.Lead([s_n2], logUnixMs: 0);
        _clock.Lead([s_n2], _machine.TrueUnixMs - 60_000);
        Assert.Equal(0, ErrorMs);
    }

    [Fact]
    public void A_log_that_is_ahead_is_warned_of() =>
        Assert.Contains("wait until 2027-02-14", Assert.Single(_clock.Warnings(_machine.TrueUnixMs + Month)));

    [Fact]
    public void A_member_that_is_left_alone_goes_by_its_own_clock()
    {
        _clock.Hear(s_n2, _machine.TrueUnixMs + Month);
        _clock.Follow(s_n2);
        _clock.Lead([], 0);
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

    internal sealed class Machine : TimeProvider
    {
        public long PassedMs { get; set; }

        public long OffMs { get; set; }

        public long TrueUnixMs => 1_800_000_000_000 + PassedMs;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => PassedMs;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(TrueUnixMs + OffMs);
    }
}
