using ActorCluster.Client.Schedules;
using ActorCluster.Core.Schedules;
using Cronos;
using NodaTime;
using NodaTime.TimeZones;

namespace ActorCluster.Schedules;

/// <summary>The times of a schedule, by Noda Time's zones. Times are milliseconds since 1970.</summary>
internal sealed class ScheduleCalendar
{
    /// <summary>The start of a zone's first period. Unlike <see cref="long.MinValue"/>, it can take an offset.</summary>
    private const long DistantPastUnixMs = long.MinValue / 2;

    /// <summary>Cronos ends in the year 2499.</summary>
    private static readonly long LatestUnixMs = new DateTimeOffset(2499, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    private readonly ScheduleTiming _timing;
    private readonly CronExpression? _cron;
    private readonly DateTimeZone _zone;

    /// <summary>Whether the expression fires in both passes of a repeated hour.</summary>
    private readonly bool _isPeriodic;

    /// <summary>The earlier times, and the moment at which these have replaced them; null for none.</summary>
    private (ScheduleCalendar Calendar, long UntilUnixMs)? _replaced;

    /// <exception cref="FormatException">The expression is invalid, or this node does not know the zone.</exception>
    public ScheduleCalendar(ScheduleTiming timing)
    {
        _timing = timing;
        _cron = timing.Cron.Length == 0 ? null : CronText.Parse(timing.Cron, Shown(timing.Cron));
        _zone = timing.TimeZone.Length == 0 ? DateTimeZone.Utc : ZoneOf(timing.TimeZone);
        _isPeriodic = _cron is not null && IsPeriodic(CronText.FieldsOf(timing.Cron));
    }

    /// <summary>The times of a stored schedule, with the occurrences that were due when its times changed.</summary>
    /// <exception cref="FormatException">This node does not know a zone.</exception>
    public static ScheduleCalendar Of(StoredSchedule schedule)
    {
        (ScheduleCalendar, long)? earlier = null;
        foreach (var (timing, untilUnixMs) in schedule.Replaced)
        {
            earlier = (new(timing) { _replaced = earlier }, untilUnixMs);
        }

        return new(schedule.Spec.Timing) { _replaced = earlier };
    }

    /// <summary>The first occurrence after a time; null if there is none.</summary>
    public long? NextAfter(long unixMs)
    {
        if (_replaced is var (earlier, untilUnixMs) && unixMs < untilUnixMs)
        {
            return earlier.NextAfter(unixMs) is { } waiting && waiting <= untilUnixMs ? waiting : NextAfter(untilUnixMs);
        }

        var (after, every, start) = (Math.Max(unixMs, _timing.StartUnixMs - 1), _timing.EveryMs, _timing.StartUnixMs);
        var next = after >= LatestUnixMs ? null
            : _cron is not null ? NextInZone(after)
            : start + ((after - start + every) / every * every);
        return next <= (_timing.EndUnixMs > 0 ? Math.Min(_timing.EndUnixMs, LatestUnixMs) : LatestUnixMs) ? next : null;
    }

    /// <summary>The occurrences after a time, with the offset that the zone has then.</summary>
    public IEnumerable<DateTimeOffset> After(long unixMs)
    {
        for (var next = NextAfter(unixMs); next is { } each; next = NextAfter(each))
        {
            var offset = TimeSpan.FromMinutes(PeriodAt(each).WallOffset.Milliseconds / 60_000);
            yield return DateTimeOffset.FromUnixTimeMilliseconds(each).ToOffset(offset);
        }
    }

    /// <summary>Searches one period of the zone after the other. Within each, the clock is a fixed distance from UTC.</summary>
    private long? NextInZone(long afterUnixMs)
    {
        for (var period = PeriodAt(afterUnixMs); ; period = _zone.GetZoneInterval(period.End))
        {
            var start = period.HasStart ? period.Start.ToUnixTimeMilliseconds() : DistantPastUnixMs;
            var offset = period.WallOffset.Milliseconds;

            // Where the clock jumps from 2:00 to 3:00, these are 2:00 and 3:00.
            var clockBefore = start + (start > 0 ? PeriodAt(start - 1).WallOffset.Milliseconds : offset);
            var clockAfter = start + offset;
            var isGapAhead = start > afterUnixMs && clockBefore < clockAfter;
            if (isGapAhead && NextOnClock(clockBefore - 1) < clockAfter)
            {
                return start;
            }

            var from = Math.Max(afterUnixMs + offset, clockAfter - 1);
            var next = NextOnClock(_isPeriodic ? from : Math.Max(from, clockBefore - 1)) - offset;
            if (next is null || !period.HasEnd || next < period.End.ToUnixTimeMilliseconds())
            {
                return next;
            }
        }
    }

    private ZoneInterval PeriodAt(long unixMs) => _zone.GetZoneInterval(Instant.FromUnixTimeMilliseconds(unixMs));

    private long? NextOnClock(long afterMs) =>
        _cron!.GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds(afterMs).UtcDateTime) is { } next
            ? new DateTimeOffset(next).ToUnixTimeMilliseconds()
            : null;

    /// <summary>Whether the seconds, minutes or hours have a wildcard, a range or a step.</summary>
    private static bool IsPeriodic(string[] fields) => fields is [var word]
        ? word.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND"
        : fields[..^3].Any(part => part.AsSpan().ContainsAny("*?-/"));

    /// <summary>
    /// <see cref="TimeZoneInfo"/> is not used: on Unix it misplaces negative daylight saving time, as in Dublin, and on Windows it knows
    /// IANA's names only with ICU.
    /// </summary>
    /// <param name="name">IANA's name, or the name on Windows.</param>
    private static DateTimeZone ZoneOf(string name)
    {
        // Noda Time leaves out this zone of IANA's, which has no offset. A stored schedule may name it.
        if (name == "Factory")
        {
            return DateTimeZone.Utc;
        }

        return DateTimeZoneProviders.Tzdb.GetZoneOrNull(name)
            ?? DateTimeZoneProviders.Tzdb.GetZoneOrNull(TzdbDateTimeZoneSource.Default.WindowsToTzdbIds.GetValueOrDefault(name, name))
            ?? throw new FormatException($"this node does not know the time zone '{Shown(name)}': give a name such as Europe/Berlin");
    }

    private static string Shown(string text) => PlainText.OneLine(Sagas.SagaText.Short(text, CronText.MaxLength));
}
