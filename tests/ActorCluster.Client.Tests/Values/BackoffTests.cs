using ActorCluster.Client.Values;
using Xunit;

namespace ActorCluster.Tests.Client.Values;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(0, 50)]
    [InlineData(1, 50)]
    [InlineData(2, 100)]
    [InlineData(5, 800)]
    [InlineData(6, 1000)]
    [InlineData(long.MaxValue, 1000)]
    public void A_pause_doubles_with_each_failure_up_to_the_limit(long failures, int milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), Backoff.OfMilliseconds(50, 1000).After(failures));

    [Fact]
    public void The_longest_time_span_is_a_valid_limit() =>
        Assert.Equal(TimeSpan.MaxValue, new Backoff(TimeSpan.FromDays(1), TimeSpan.MaxValue, Factor: 4).After(5000));
}
