using Xunit;

namespace ActorCluster.Core.Tests.TestSupport;

public sealed class TierTests
{
    [Theory]
    [InlineData(null, false, true)]
    [InlineData(null, true, false)]
    [InlineData("long", false, true)]
    [InlineData("long", true, true)]
    public void The_long_tier_adds_the_marked_tests(string? tier, bool isMarked, bool isIncluded) =>
        Assert.Equal(isIncluded, Tier.Parse(tier).Includes("Some.Tests", isMarked));

    [Fact]
    public void Each_class_is_in_exactly_one_slice() => Assert.All(GetType().Assembly.GetExportedTypes(), type =>
        Assert.Single(Enumerable.Range(1, 7), slice => Tier.Parse($"long:{slice}/7").Includes(type.FullName!, isLong: true)));

    [Theory]
    [InlineData("lnog")]
    [InlineData("long:0/7")]
    [InlineData("long:8/7")]
    public void A_mistyped_tier_is_refused(string tier) => Assert.Throws<FormatException>(() => Tier.Parse(tier));
}
