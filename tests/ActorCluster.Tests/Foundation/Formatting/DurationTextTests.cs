using Xunit;

namespace ActorCluster.Tests.Text;

public sealed class DurationTextTests
{
    [Theory]
    [InlineData("0s", 0)]
    [InlineData("500ms", 500)]
    [InlineData("0.1ms", 1)]
    [InlineData("30S", 30_000)]
    [InlineData(" 2 min ", 120_000)]
    [InlineData("1.5h", 5_400_000)]
    [InlineData("1h30m", 5_400_000)]
    [InlineData("1d 1s 1ms", 86_401_001)]
    [InlineData("PT5M", 300_000)]
    [InlineData("P2D", 172_800_000)]
    [InlineData("P1W", 604_800_000)]
    [InlineData("P1DT1H0.123456789S", 90_000_124)]
    [InlineData("999999999999999d", 1000 * 365 * 86_400_000L)]
    public void A_duration_is_the_sum_of_its_parts(string text, long milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), DurationText.Parse(text));

    [Theory]
    [InlineData("")]
    [InlineData("7")]
    [InlineData("s")]
    [InlineData("-5s")]
    [InlineData("1,5h")]
    [InlineData("1h30")]
    [InlineData("6M")]
    [InlineData("6mo")]
    [InlineData("P6M")]
    [InlineData("P1Y")]
    [InlineData("P")]
    [InlineData("P1DT")]
    [InlineData("10:30:00")]
    [InlineData("5s\n")]
    [InlineData("٥s")]
    public void Other_texts_are_refused(string text) => Assert.Null(DurationText.Parse(text));
}
