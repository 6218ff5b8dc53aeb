using Cronos;

namespace ActorCluster.Client.Schedules;

/// <summary>Reads cron expressions the same way for nodes and for hosts that register a schedule.</summary>
internal static class CronText
{
    public const int MaxLength = 500;

    public static string[] FieldsOf(string text) => text.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>
    /// Six fields with a question mark for a day are Quartz's form, in which 1 is Sunday. Here it is Monday. A number after <c>#</c> or
    /// <c>/</c> is no weekday.
    /// </summary>
    /// <param name="text">A valid expression.</param>
    /// <returns>Null if it has only one meaning.</returns>
    public static string? AmbiguityOf(string text) =>
        FieldsOf(text) is [_, _, _, "?", _, var weekdays] && weekdays.Split(',').Any(each => each.Split('#', '/')[0].Any(char.IsAsciiDigit))
            ? $"the cron expression '{text}' is ambiguous: Quartz counts the weekdays from Sunday as 1, and cron from Sunday as 0. "
                + "Name the days, as in MON-FRI"
            : null;

    /// <param name="text">The expression.</param>
    /// <param name="shown">Stands for it in a message.</param>
    /// <exception cref="FormatException">The expression is invalid.</exception>
    public static CronExpression Parse(string text, string shown)
    {
        var fields = FieldsOf(text);
        if (text.Length > MaxLength || fields is not ({ Length: 5 or 6 } or [['@', ..]]))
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

        FormatException Invalid(string why) => new($"the cron expression '{shown}' is invalid: {why}");
    }
}
