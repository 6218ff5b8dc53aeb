using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorCluster.Formatting;

/// <summary>Parses durations in options, headers, query parameters and saga definitions, such as 500ms, 1h30m or PT5M.</summary>
internal static partial class DurationText
{
    /// <summary>Durations are capped at a thousand years, so that a date plus a duration is still a valid date.</summary>
    private const decimal LongestMs = 1000m * 365 * TimeSpan.MillisecondsPerDay;

    private const string Number = @"(?<number>[0-9]{1,15}(?:\.[0-9]{1,9})?)";

    /// <summary>Rounds up to whole milliseconds. A number needs its unit: a bare 7 must not remove all that is older than 7 ms.</summary>
    /// <returns>Null if the text is not a duration.</returns>
    public static TimeSpan? Parse(string text)
    {
        var match = (text.TrimStart(' ').StartsWith('P') ? IsoPattern() : Pattern()).Match(text);
        var parts = match.Groups["number"].Captures.Zip(
            match.Groups["unit"].Captures,
            (number, unit) => decimal.Parse(number.ValueSpan, CultureInfo.InvariantCulture) * MillisecondsIn(unit.Value));
        return match.Success ? TimeSpan.FromMilliseconds((long)Math.Ceiling(Math.Min(parts.Sum(), LongestMs))) : null;
    }

    /// <summary>
    /// Also accepts .NET's <see cref="TimeSpan"/> format, such as 1.02:30:00. Do not use this for input that may be a time of day.
    /// </summary>
    public static TimeSpan? ParseWithTimeSpans(string text) =>
        Parse(TimeSpanPattern().Replace(text, "0${days}d${hours}h${minutes}m${seconds}s"));

    private static long MillisecondsIn(string unit) => unit.ToLowerInvariant() switch
    {
        "ms" => 1,
        "s" => TimeSpan.MillisecondsPerSecond,
        "m" or "min" => TimeSpan.MillisecondsPerMinute,
        "h" => TimeSpan.MillisecondsPerHour,
        "w" => 7 * TimeSpan.MillisecondsPerDay,
        _ => TimeSpan.MillisecondsPerDay,
    };

    // A capital M is not accepted as a unit, because it often means months.
    [GeneratedRegex($@"\A *(?:{Number} *(?<unit>(?i:ms|min|s|h|d)|m) *){{1,5}}\z", RegexOptions.CultureInvariant)]
    private static partial Regex Pattern();

    /// <summary>ISO 8601, without years and months, whose lengths vary.</summary>
    [GeneratedRegex($@"\A *P(?=[0-9T])(?:{Number}(?<unit>[WD])){{0,2}}(?:T(?:{Number}(?<unit>[HMS])){{1,3}})? *\z")]
    private static partial Regex IsoPattern();

    [GeneratedRegex(@"\A(?:(?<days>[0-9]+)\.)?(?<hours>[01][0-9]|2[0-3]):(?<minutes>[0-5][0-9]):(?<seconds>[0-5][0-9](?:\.[0-9]+)?)\z")]
    private static partial Regex TimeSpanPattern();
}
