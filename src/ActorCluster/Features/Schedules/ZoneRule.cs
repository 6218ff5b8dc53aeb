using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorCluster.Schedules;

/// <summary>
/// A yearly rule in the syntax of POSIX's TZ variable (RFC 8536 §3.3). <c>CET-1CEST,M3.5.0,M10.5.0/3</c> is one hour east of Greenwich,
/// and one more from 2:00 on the last Sunday of March until 3:00 on the last Sunday of October.
/// </summary>
internal sealed partial class ZoneRule : ITimeZone
{
    private const long HourMs = 3_600_000;
    private const string Name = "(?:[A-Za-z]+|<[^>]+>)";
    private const string Time = "[+-]?[0-9]{1,3}(?::[0-9]{1,2}){0,2}";
    private const string Day = @"M(?:[1-9]|1[0-2])\.[1-5]\.[0-6]|J?[0-9]{1,3}";

    private readonly long _standardMs;
    private readonly Change[] _changes = [];

    private ZoneRule(GroupCollection parts)
    {
        _standardMs = -DurationOf(parts["standard"].Value);
        if (parts["start"].Success)
        {
            var daylightMs = parts["daylight"].Success ? -DurationOf(parts["daylight"].Value) : _standardMs + HourMs;
            _changes = [ChangeOf("start", _standardMs, daylightMs), ChangeOf("end", daylightMs, _standardMs)];
        }

        Change ChangeOf(string part, long beforeMs, long afterMs)
        {
            var timeMs = parts[$"{part}Time"] is { Success: true } time ? DurationOf(time.Value) : 2 * HourMs;
            return new(DayOf(parts[part].Value), timeMs - beforeMs, afterMs);
        }
    }

    /// <exception cref="FormatException">The text is no rule.</exception>
    public static ZoneRule Parse(string text) =>
        Syntax().Match(text) is { Success: true } match ? new(match.Groups) : throw new FormatException("its rule is invalid");

    public ZonePeriod PeriodAt(long unixMs)
    {
        var period = new ZonePeriod(ZonePeriod.DistantPast, ZonePeriod.DistantFuture, _standardMs);
        var thisYear = DateTimeOffset.FromUnixTimeMilliseconds(unixMs).Year;
        for (var year = thisYear - 1; year <= thisYear + 1; year++)
        {
            foreach (var change in _changes)
            {
                // With daylight saving time all year, it ends and begins again at one instant. The later year counts.
                var at = new DateTimeOffset(change.DayIn(year), TimeSpan.Zero).ToUnixTimeMilliseconds() + change.UtcTimeMs;
                if (at > unixMs)
                {
                    period = period with { EndUnixMs = Math.Min(period.EndUnixMs, at) };
                }
                else if (at >= period.StartUnixMs)
                {
                    period = period with { StartUnixMs = at, OffsetMs = change.OffsetMs };
                }
            }
        }

        return period;
    }

    [GeneratedRegex($"^{Name}(?<standard>{Time})(?:{Name}(?<daylight>{Time})?"
        + $",(?<start>{Day})(?:/(?<startTime>{Time}))?,(?<end>{Day})(?:/(?<endTime>{Time}))?)?$")]
    private static partial Regex Syntax();

    private static long DurationOf(string text)
    {
        int[] parts = [.. NumbersIn(text.TrimStart('+', '-'), ':'), 0, 0];
        var seconds = (parts[0] * 3600L) + (parts[1] * 60) + parts[2];
        return (text[0] == '-' ? -seconds : seconds) * 1000;
    }

    /// <summary><c>J60</c> is always the first of March. A plain number counts from 0, and includes a leap day.</summary>
    private static Func<int, DateTime> DayOf(string text)
    {
        const int commonYear = 2001;
        var numbers = NumbersIn(text.TrimStart('M', 'J'), '.');
        return text[0] switch
        {
            'M' => year => WeekdayOf(new DateTime(year, numbers[0], 1), week: numbers[1], weekday: numbers[2]),
            'J' => year => new DateTime(commonYear, 1, 1).AddDays(numbers[0] - 1).AddYears(year - commonYear),
            _ => year => new DateTime(year, 1, 1).AddDays(numbers[0]),
        };
    }

    /// <summary>Week 5 is the month's last, and weekday 0 is Sunday.</summary>
    private static DateTime WeekdayOf(DateTime month, int week, int weekday)
    {
        var first = month.AddDays((weekday - (int)month.DayOfWeek + 7) % 7);
        var day = first.AddDays(7 * (week - 1));
        return day.Month == month.Month ? day : day.AddDays(-7);
    }

    private static int[] NumbersIn(string text, char separator) =>
        Array.ConvertAll(text.Split(separator), number => int.Parse(number, CultureInfo.InvariantCulture));

    /// <summary>The clocks get <paramref name="OffsetMs"/> at <paramref name="UtcTimeMs"/> after the day's midnight in UTC.</summary>
    private sealed record Change(Func<int, DateTime> DayIn, long UtcTimeMs, long OffsetMs);
}
