using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorCluster;

/// <summary>A length of time as options, headers, query parameters and saga definitions write it: 500ms, 1.5h or 1h30m.</summary>
internal static partial class DurationText
{
    /// <summary>Longer times count as this, a thousand years, so that a date plus a duration is still a date.</summary>
    private const decimal LongestMs = 1000m * 365 * TimeSpan.MillisecondsPerDay;

    /// <summary>Rounds up to whole milliseconds. A number needs its unit: a bare 7 must not remove all that is older than 7 ms.</summary>
    /// <returns>Null for any other text.</returns>
    public static TimeSpan? Parse(string text)
    {
        var match = Pattern().Match(text);
        var parts = match.Groups["number"].Captures.Zip(
            match.Groups["unit"].Captures,
            (number, unit) => decimal.Parse(number.ValueSpan, CultureInfo.InvariantCulture) * MillisecondsIn(unit.Value));
        return match.Success ? TimeSpan.FromMilliseconds((long)Math.Ceiling(Math.Min(parts.Sum(), LongestMs))) : null;
    }

    private static long MillisecondsIn(string unit) => unit.ToLowerInvariant() switch
    {
        "ms" => 1,
        "s" => TimeSpan.MillisecondsPerSecond,
        "m" or "min" => TimeSpan.MillisecondsPerMinute,
        "h" => TimeSpan.MillisecondsPerHour,
        _ => TimeSpan.MillisecondsPerDay,
    };

    // A capital M is no unit: it often means months.
    [GeneratedRegex(
        @"\A *(?:(?<number>[0-9]{1,15}(?:\.[0-9]{1,6})?) *(?<unit>(?i:ms|min|s|h|d)|m) *){1,5}\z", RegexOptions.CultureInvariant)]
    private static partial Regex Pattern();
}
