using System.Globalization;
using ActorCluster.Core.Schedules;
using ActorCluster.Schedules;
using Cronos;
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
    [InlineData("Europe/Dublin", "0 * * * *", "2027-03-27T23:30Z", "28 00:00+00:00, 28 02:00+01:00, 28 03:00+01:00")]
    [InlineData("Europe/Dublin", "0 * * * *", "2027-10-30T23:30Z", "31 01:00+01:00, 31 01:00+00:00, 31 02:00+00:00")]
    [InlineData("Europe/Dublin", "30 1 * * *", "2060-03-27T00:00Z", "27 01:30+00:00, 28 02:00+01:00, 29 01:30+01:00")]
    [InlineData("Africa/Casablanca", "30 2 * * *", "2024-03-09T12:00Z", "10 02:30+01:00, 11 02:30+00:00, 12 02:30+00:00")]
    [InlineData("Australia/Lord_Howe", "15 2 * * *", "2025-10-03T00:00Z", "04 02:15+10:30, 05 02:30+11:00, 06 02:15+11:00")]
    [InlineData("Australia/Lord_Howe", "45 * * * *", "2025-04-05T14:00Z", "06 01:45+11:00, 06 01:45+10:30, 06 02:45+10:30")]
    [InlineData("Pacific/Apia", "0 9 * * *", "2011-12-29T00:00Z", "29 09:00-10:00, 31 00:00+14:00, 31 09:00+14:00")]
    [InlineData("Europe/Berlin", "30 2 * * *", "2025-03-29T00:00Z", "29 02:30+01:00, 30 03:00+02:00, 31 02:30+02:00")]
    [InlineData("Factory", "@daily", "2025-03-29T00:00Z", "30 00:00+00:00, 31 00:00+00:00, 01 00:00+00:00")]
    [InlineData("W. Europe Standard Time", "@daily", "2025-03-29T00:00Z", "30 00:00+01:00, 31 00:00+02:00, 01 00:00+02:00")]
    public void A_schedule_follows_the_clocks_of_its_zone(string zone, string cron, string after, string times)
    {
        var next = new ScheduleCalendar(new(cron, zone)).After(UnixMs(after)).Take(3);
        Assert.Equal(times, string.Join(", ", next.Select(time => time.ToString("dd HH:mmzzz", CultureInfo.InvariantCulture))));
    }

    [Theory]
    [InlineData("@hourly")]
    [InlineData("@EVERY_MINUTE")]
    [InlineData("@every_second")]
    [InlineData("@midnight")]
    [InlineData("30 1-3 * * *")]
    [InlineData("30 1,2,3 * * *")]
    [InlineData("10/20 2 * * *")]
    [InlineData("? 30 2 * * *")]
    [InlineData("0 30 2 */1 1-12 ?")]
    public void An_expression_treats_a_change_of_the_clocks_as_Cronos_does(string cron)
    {
        var expression = CronExpression.Parse(cron, cron.Count(' ') == 5 ? CronFormat.IncludeSeconds : CronFormat.Standard);
        var calendar = new ScheduleCalendar(new(cron, "Europe/Berlin"));
        var zone = TimeZoneInfo.FindSystemTimeZoneById(OperatingSystem.IsWindows() ? "W. Europe Standard Time" : "Europe/Berlin");
        foreach (var change in new[] { "2025-03-30T01:00Z", "2025-10-26T01:00Z" })
        {
            var from = DateTimeOffset.FromUnixTimeMilliseconds(UnixMs(change)).AddHours(-3);
            var to = from.AddHours(5);
            var actual = calendar.After(from.ToUnixTimeMilliseconds()).TakeWhile(time => time < to);
            Assert.Equal(expression.GetOccurrences(from, to, zone, fromInclusive: false), actual);
        }
    }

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
    [InlineData("@daily", "Europe/../localtime", "time zone 'Europe/../localtime'")]
    [InlineData("@daily", "localtime", "time zone 'localtime'")]
    public void A_bad_expression_or_zone_is_refused_by_name(string cron, string zone, string problem) =>
        Assert.Contains(problem, Assert.Throws<FormatException>(() => new ScheduleCalendar(new(cron, zone))).Message);

    private static long UnixMs(string? time) =>
        time is null ? 0 : DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();

    private static string Next(ScheduleTiming timing, string after) => string.Join(
        ", ", new ScheduleCalendar(timing).After(UnixMs(after)).Take(3).Select(time => FormattableString.Invariant($"{time:dd HH:mmzz}")));
}
