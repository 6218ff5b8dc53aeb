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
    public void Each_class_is_in_exactly_one_slice()
    {
        var slices = Enumerable.Range(1, 7).Select(slice => Tier.Parse($"long:{slice}/7")).ToList();
        Assert.All(GetType().Assembly.GetExportedTypes(), type => Assert.Single(slices, each => each.Includes(type.FullName!, true)));
    }

    [Fact]
    public void Slices_take_about_the_same_time()
    {
        var seconds = new double[] { 10, 60, 20, 30, 5, 40, 15 }.ToDictionary(each => $"Takes{each}");
        var plan = new SlicePlan(seconds, slices: 3);

        Assert.Equal([60, 60, 60], seconds.GroupBy(each => plan.SliceOf(each.Key)).Select(slice => slice.Sum(each => each.Value)));
    }

    [Theory]
    [InlineData("lnog")]
    [InlineData("long:0/7")]
    [InlineData("long:8/7")]
    public void A_mistyped_tier_is_refused(string tier) => Assert.Throws<FormatException>(() => Tier.Parse(tier));

    [Fact]
    public void Seeds_move_with_the_offset_and_one_that_has_failed_stays()
    {
        var offset = Tier.ParseSeedOffset(Environment.GetEnvironmentVariable("SEED_OFFSET"));

        Assert.Equal([77, offset + 1, offset + 2], Tier.Seeds(1, 2, failedOnce: 77));
        Assert.Equal((0, 500), (Tier.ParseSeedOffset(""), Tier.ParseSeedOffset("500")));
        Assert.Throws<FormatException>(() => Tier.ParseSeedOffset("fresh"));
    }
}
