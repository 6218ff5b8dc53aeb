using System.Globalization;
using ActorCluster.Server.Cli.Sagas;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>A compensation is tried for a day, so that a time alone can be that of either day.</summary>
public sealed class SagaTimeTests
{
    [Theory]
    [InlineData("2026-03-01T23:59:59.5Z", "2026-03-01T23:59:00Z", "2026-03-01T23:59:59.9Z", "23:59:59.500")]
    [InlineData("2026-03-02T00:00:01Z", "2026-03-01T23:59:00Z", "2026-03-02T00:00:02Z", "2026-03-02 00:00:01")]
    [InlineData("2026-03-01T12:00:00Z", "2026-03-01T12:00:00Z", "2026-03-02T12:00:00Z", "2026-03-01 12:00:00")]
    public void A_history_that_is_not_all_of_today_has_dates(string at, string first, string now, string shown) =>
        Assert.Equal(shown, SagaPrinter.Time(Read(at), Read(first), Read(now)));

    private static DateTimeOffset Read(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);
}
