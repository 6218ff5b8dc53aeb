using Xunit;

namespace ActorCluster.Tests.Runtime;

public sealed class SteadyTimeTests
{
    private const long Hour = 3_600_000;
    private const long Year = 365 * 24 * Hour;

    private readonly ClusterClockTests.Machine _machine = new();
    private readonly ClusterClock _clock;

    public SteadyTimeTests() => _clock = new ClusterClock(new SteadyTime(_machine));

    [Fact]
    public void A_lone_node_ignores_a_short_jump_ahead_and_warns_meanwhile()
    {
        Assert.Equal((0, 0), (ErrorAt(0, Year), ErrorAt(6_000, Year)));
        Assert.Contains("has jumped 31536000 s ahead", Assert.Single(_clock.Warnings(0)));
        Assert.Equal(0, ErrorAt(7_000, 0));
        Assert.Empty(_clock.Warnings(0));
        Assert.Equal(0, ErrorAt(2 * Hour, Year));
    }

    [Theory]
    [InlineData(30_000, 30_000)]
    [InlineData(Year, Hour)]
    public void A_jump_ahead_counts_once_it_has_lasted(long jumpMs, long afterMs) =>
        Assert.Equal((0, 0, jumpMs), (ErrorAt(0, jumpMs), ErrorAt(afterMs - 1, jumpMs), ErrorAt(afterMs, jumpMs)));

    [Fact]
    public void A_second_jump_does_not_inherit_the_time_that_the_first_has_lasted() =>
        Assert.Equal((0, 0), (ErrorAt(0, 30_000), ErrorAt(30_000, Year)));

    [Fact]
    public void Small_corrections_a_jump_back_and_its_return_count_at_once() =>
        Assert.Equal((5_000, -Year, 0), (ErrorAt(0, 5_000), ErrorAt(1, -Year), ErrorAt(6_000, 0)));

    [Theory]
    [InlineData(8 * Hour, 8 * Hour)]
    [InlineData((8 * Hour) + 1, 0)]
    public void A_jump_of_up_to_the_trusted_size_counts_at_once(long jumpMs, long followedMs)
    {
        var time = new SteadyTime(_machine, TimeSpan.FromHours(8));

        _machine.OffMs = jumpMs;

        Assert.Equal(_machine.TrueUnixMs + followedMs, time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    [Fact]
    public void Only_a_trusted_jump_is_logged_and_only_once()
    {
        List<string> warnings = [];
        var time = new SteadyTime(_machine, TimeSpan.FromHours(8), warnings.Add);

        foreach (var offMs in new[] { 5_000, 0, -Hour, 0, Hour, Hour, Year, Year })
        {
            _machine.OffMs = offMs;
            time.GetUtcNow();
        }

        Assert.Matches("jumped 3600 s ahead.*trusted-clock-jump = 10s", Assert.Single(warnings));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Hour)]
    public void The_other_voters_decide_whether_a_leader_follows_a_trusted_jump(long theirJumpMs)
    {
        var clock = new ClusterClock(new SteadyTime(_machine, TimeSpan.FromHours(8)));
        Core.NodeId[] others = [new("n2"), new("n3")];

        _machine.OffMs = Hour;
        Array.ForEach(others, voter => clock.Hear(voter, _machine.TrueUnixMs + theirJumpMs));
        clock.Lead(others, logUnixMs: 0);

        Assert.Equal(_machine.TrueUnixMs + theirJumpMs, clock.Now.ToUnixTimeMilliseconds());
    }

    private long ErrorAt(long passedMs, long offMs)
    {
        (_machine.PassedMs, _machine.OffMs) = (passedMs, offMs);
        return _clock.Now.ToUnixTimeMilliseconds() - _machine.TrueUnixMs;
    }
}
