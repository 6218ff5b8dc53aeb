using ActorCluster.Schedules;
using NodaTime;
using Xunit;

namespace ActorCluster.Tests.Schedules;

/// <summary>Holds the calendar against a clock that ticks through each change of a zone.</summary>
public sealed class AllZonesTests
{
    private const long MinuteMs = 60_000;
    private const long TickMs = 15 * MinuteMs;
    private const long HourMs = 60 * MinuteMs;
    private const long DayMs = 24 * HourMs;

    [Fact]
    public void Each_occurrence_fires_once_at_its_instant_in_every_zone()
    {
        foreach (var (from, to) in Tier.Pick<(int, int)[]>([(2027, 2028), (2040, 2041)], [(1990, 2060), (2400, 2402)]))
        {
            var changes = DateTimeZoneProviders.Tzdb.Ids.SelectMany(zone => ChangesOf(zone, from, to)).ToList();
            Assert.True(changes.Count > 200);
            Assert.All(changes, Check);
        }
    }

    private static void Check(Change change)
    {
        Compare(change, "0 * * * *", isPeriodic: true, clock => clock % HourMs == 0);
        Compare(change, "45 * * * *", isPeriodic: true, clock => clock % HourMs == 45 * MinuteMs);

        // Times of day before, within and after the skipped or repeated time.
        var edge = (change.AtMs + Math.Min(change.BeforeMs, change.AfterMs)) / TickMs * TickMs;
        foreach (var ticks in new[] { -1, 0, 1, 2, 4 })
        {
            var time = (edge + (ticks * TickMs)) % DayMs;
            Compare(change, $"{time % HourMs / MinuteMs} {time / HourMs} * * *", isPeriodic: false, clock => clock % DayMs == time);
        }
    }

    private static void Compare(Change change, string cron, bool isPeriodic, Func<long, bool> matches)
    {
        var from = (change.AtMs / TickMs * TickMs) - (isPeriodic ? 3 * HourMs : DayMs);
        var to = from + (isPeriodic ? 7 * HourMs : 3 * DayMs);
        List<(long At, double OffsetMs)> expected = [];
        var latestClock = from + change.BeforeMs;
        var stepMs = change.AtMs % TickMs == 0 ? TickMs : MinuteMs;
        for (var now = from + stepMs; now <= to; now += stepMs)
        {
            var offset = now < change.AtMs ? change.BeforeMs : change.AfterMs;
            var isDue = isPeriodic && matches(now + offset);
            while (latestClock < now + offset)
            {
                latestClock += stepMs;
                isDue |= matches(latestClock);
            }

            if (isDue)
            {
                expected.Add((now, offset));
            }
        }

        var actual = new ScheduleCalendar(new(cron, change.Zone)).After(from).Take(expected.Count + 1)
            .Select(time => (At: time.ToUnixTimeMilliseconds(), time.Offset.TotalMilliseconds)).Where(time => time.At <= to).ToList();
        if (!actual.SequenceEqual(expected))
        {
            Assert.Fail($"'{cron}' fires at {string.Join(' ', actual)} instead of {string.Join(' ', expected)}");
        }
    }

    private static IEnumerable<Change> ChangesOf(string zone, int fromYear, int toYear)
    {
        var (from, to) = (Instant.FromUtc(fromYear, 1, 1, 0, 0), Instant.FromUtc(toYear, 1, 1, 0, 0));
        var periods = DateTimeZoneProviders.Tzdb[zone].GetZoneIntervals(from, to).ToList();
        return periods.Zip(periods.Skip(1), (before, after) =>
            new Change(zone, after.Start.ToUnixTimeMilliseconds(), before.WallOffset.Milliseconds, after.WallOffset.Milliseconds));
    }

    private sealed record Change(string Zone, long AtMs, long BeforeMs, long AfterMs);
}
