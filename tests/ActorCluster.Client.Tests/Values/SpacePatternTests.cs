using ActorCluster.Client.Values;
using Xunit;

namespace ActorCluster.Tests.Client.Values;

public sealed class SpacePatternTests
{
    [Theory]
    [InlineData("*", "default", true)]
    [InlineData("t-*, demo", "demo", true)]
    [InlineData("t-*", "t", false)]
    [InlineData("t-*", "*-eu", true)]
    [InlineData("t-*-us", "*-eu", false)]
    [InlineData("t-*", "u-*", false)]
    public void Two_patterns_overlap_if_a_name_matches_both(string left, string right, bool overlap)
    {
        Assert.Equal(overlap, new SpacePattern(left).Overlaps(new(right)));
        Assert.Equal(overlap, new SpacePattern(right).Overlaps(new(left)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("a,")]
    [InlineData("Acme")]
    [InlineData("t-?")]
    public void An_invalid_pattern_is_refused(string text) => Assert.Throws<ArgumentException>(() => new SpacePattern(text));
}
