using System.Globalization;
using ActorCluster.Core.Schedules;
using ActorCluster.Schedules;
using Xunit;

namespace ActorCluster.Tests.Schedules;

/// <summary>In 2025, Berlin's clocks skipped from 2:00 to 3:00 on March 30, and repeated that hour on October 26.</summary>
public sealed class ScheduleCalendarTests
{
    [Theory]
    [InlineData("30 2 * * *", "2025-03-29T00:00Z", "29 02:30+01, 30 03:00+02, 31 02:30+02")]
    [InlineData("0,30 2 * * *", "2025-03-29T12:00Z", "30 03:00+02, 31 02:00+02, 31 02:30+02")]
    [InlineData("*/30 * * * *", "2025-03-30T00:15Z", "30 01:30+01, 30 03:00+02, 30 03:30+02")]
    [InlineData("30 2 * * *", "2025-10-25T00:00Z", "25 02:30+02, 26 02:30+02, 27 02:30+01")]
    [InlineData("30 2 * * *", "2025-10-26T01:10Z", "27 02:30+01, 28 02:30+01, 29 02:30+01")]
    [InlineData("30 * * * *", "2025-10-26T00:00Z", "26 02:30+02, 26 02:30+01, 26 03:30+01")]
    [InlineData("0 0 9 L * *", "2025-01-01T00:00Z", "31 09:00+01, 28 09:00+01, 31 09:00+02")]
    [InlineData("0 9 13 * FRI", "2025-06-14T00:00Z", "13 09:00+01, 13 09:00+01, 13 09:00+01")]
    [InlineData("@daily", "2025-01-01T22:59:59.999Z", "02 00:00+01, 03 00:00+01, 04 00:00+01")]
    public void A_time_of_day_fires_once_a_day_when_the_clocks_change(string cron, string after, string times) =>
        Assert.Equal(times, Next(new(cron, "Europe/Berlin"), after));

    [Theory]
    [InlineData(null, null, "01 12:00+00, 01 18:00+00, 02 00:00+00")]
    [InlineData("2024-01-01T01:00Z", null, "01 07:00+00, 01 13:00+00, 01 19:00+00")]
    [InlineData("2025-01-05T01:00Z", "2025-01-05T07:00Z", "05 01:00+00, 05 07:00+00")]
    [InlineData(null, "2025-01-01T11:00Z", "")]
    [InlineData("9999-12-31T23:00Z", null, "")]
    public void An_interval_counts_from_its_start_and_includes_both_bounds(string? start, string? end, string times) =>
        Assert.Equal(times, Next(new("", "", 6 * 3_600_000, UnixMs(start), UnixMs(end)), "2025-01-01T06:00Z"));

    [Theory]
    [InlineData("61 * * * *", "", "'61 * * * *' is invalid")]
    [InlineData("* * * *", "", "'* * * *' is invalid")]
    [InlineData("H * * * *", "", "'H * * * *' is invalid")]
    [InlineData("@sometimes", "", "'@sometimes' is invalid")]
    [InlineData("0 0 30 2 *", "", "no date matches")]
    [InlineData("@daily", "Mars/Olympus", "time zone 'Mars/Olympus'")]
    [InlineData("@daily", "Europe", "time zone 'Europe'")]
    [InlineData("@daily", "Europe/berlin", "time zone 'Europe/berlin'")]
    [InlineData("@daily", "localtime", "time zone 'localtime'")]
    public void A_bad_expression_or_zone_is_refused_by_name(string cron, string zone, string problem) =>
        Assert.Contains(problem, Assert.Throws<FormatException>(() => new ScheduleCalendar(new(cron, zone))).Message);

    private static long UnixMs(string? time) =>
        time is null ? 0 : DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();

    private static string Next(ScheduleTiming timing, string after) => string.Join(
        ", ", new ScheduleCalendar(timing).After(UnixMs(after)).Take(3).Select(time => FormattableString.Invariant($"{time:dd HH:mmzz}")));
}
