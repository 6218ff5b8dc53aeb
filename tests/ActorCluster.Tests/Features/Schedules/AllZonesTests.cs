using System.Diagnostics;
using System.Globalization;
using ActorCluster.Client.Schedules;
using ActorCluster.Schedules;
using Xunit;

namespace ActorCluster.Tests.Schedules;

/// <summary>Holds the calendar against a clock that ticks through each change that the C library reports for a zone.</summary>
public sealed class AllZonesTests
{
    private const long MinuteMs = 60_000;
    private const long TickMs = 15 * MinuteMs;
    private const long HourMs = 60 * MinuteMs;
    private const long DayMs = 24 * HourMs;

    [FactNeeding("zdump")]
    public async Task Each_occurrence_fires_once_at_its_instant_in_every_zone()
    {
        // The lines "Z name …" and "L target name" declare zones and links.
        var names = File.ReadLines(Path.Combine(TimeZoneNames.SystemFolder!, "tzdata.zi")).Select(line => line.Split(' '))
            .Where(words => words[0] is "Z" or "L").Select(words => words[0] == "Z" ? words[1] : words[2]).ToList();
        Assert.True(names.Count > 400);
        Assert.All(names, name => Assert.NotNull(TimeZones.OfSystem.Find(name)));

        // A file lists its changes until 2037 at most, unless they are irregular. Later ones come from its rule.
        foreach (var years in Tier.Pick<string[]>(["2027,2028", "2040,2041"], ["1990,2060", "2400,2402"]))
        {
            var changes = await ChangesAsync(years, names);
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

    /// <summary>
    /// For each change, zdump prints the second before it and its first second:
    /// <c>Europe/Dublin  Sun Mar 28 01:00:00 2027 UT = Sun Mar 28 02:00:00 2027 IST isdst=0 gmtoff=3600</c>.
    /// </summary>
    private static async Task<List<Change>> ChangesAsync(string years, List<string> zones)
    {
        var start = ForeignProgram.Command("zdump", ["-V", "-c", years, .. zones]);
        start.RedirectStandardOutput = true;
        using var zdump = Process.Start(start)!;
        var lines = (await zdump.StandardOutput.ReadToEndAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return [.. lines.Chunk(2).Select(pair => new Change(pair[0][0], InstantOf(pair[1]), OffsetOf(pair[0]), OffsetOf(pair[1])))];

        static long InstantOf(string[] words) => DateTimeOffset
            .ParseExact(string.Join(' ', words[2..6]), "MMM d HH:mm:ss yyyy", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal)
            .ToUnixTimeMilliseconds();

        static long OffsetOf(string[] words) => 1000 * long.Parse(words[^1]["gmtoff=".Length..], CultureInfo.InvariantCulture);
    }

    private sealed record Change(string Zone, long AtMs, long BeforeMs, long AfterMs);
}
