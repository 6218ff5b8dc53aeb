using ActorCluster.Core.Schedules;
using Cronos;

namespace ActorCluster.Schedules;

/// <summary>The times of a schedule, by this node's time zone database. Times are milliseconds since 1970.</summary>
internal sealed class ScheduleCalendar
{
    private const int MaxTextLength = 500;

    /// <summary>Cronos ends in the year 2499.</summary>
    private static readonly long LatestUnixMs = new DateTimeOffset(2499, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    private readonly ScheduleTiming _timing;
    private readonly CronExpression? _cron;
    private readonly TimeZoneInfo _zone;

    /// <exception cref="FormatException">The expression is invalid, or this node does not know the zone.</exception>
    public ScheduleCalendar(ScheduleTiming timing)
    {
        _timing = timing;
        _cron = timing.Cron.Length == 0 ? null : Parse(timing.Cron);
        _zone = timing.TimeZone.Length == 0 ? TimeZoneInfo.Utc : ZoneOf(timing.TimeZone);
    }

    /// <summary>The first occurrence after a time; null if there is none.</summary>
    public long? NextAfter(long unixMs)
    {
        var (after, every, start) = (Math.Max(unixMs, _timing.StartUnixMs - 1), _timing.EveryMs, _timing.StartUnixMs);
        var next = after >= LatestUnixMs ? null
            : _cron is not null ? _cron.GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds(after), _zone)?.ToUnixTimeMilliseconds()
            : start + ((after - start + every) / every * every);
        return next <= (_timing.EndUnixMs > 0 ? Math.Min(_timing.EndUnixMs, LatestUnixMs) : LatestUnixMs) ? next : null;
    }

    /// <summary>The occurrences after a time, with the offset that the zone has then.</summary>
    public IEnumerable<DateTimeOffset> After(long unixMs)
    {
        for (var next = NextAfter(unixMs); next is { } each; next = NextAfter(each))
        {
            yield return TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(each), _zone);
        }
    }

    private static CronExpression Parse(string text)
    {
        var fields = text.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        if (text.Length > MaxTextLength || fields is not ({ Length: 5 or 6 } or [['@', ..]]))
        {
            throw Invalid("give minute, hour, day, month and weekday, optionally after a second, or a word such as @daily");
        }

        CronExpression cron;
        try
        {
            cron = CronExpression.Parse(text, fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
        }
        catch (MissingSeedException)
        {
            throw Invalid("H is not supported; give a number");
        }
        catch (CronFormatException cause)
        {
            throw Invalid(cause.Message);
        }

        return cron.GetNextOccurrence(DateTime.UnixEpoch) is null ? throw Invalid("no date matches it") : cron;

        FormatException Invalid(string why) => new($"the cron expression '{Shown(text)}' is invalid: {why}");
    }

    /// <summary>
    /// A name must mean the same at every node. But .NET ignores case only for zones that it has cached, and "localtime" is a link to the
    /// machine's own zone.
    /// </summary>
    private static TimeZoneInfo ZoneOf(string name) =>
        name is [>= 'A' and <= 'Z', ..] && TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) && zone.Id == name
            ? zone
            : throw new FormatException(
                $"this node does not know the time zone '{Shown(name)}': give a name from its time zone database, such as Europe/Berlin");

    private static string Shown(string text) => PlainText.OneLine(Sagas.SagaText.Short(text, MaxTextLength));
}
