using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorCluster.Core;

/// <summary>Parses dates and times in the forms that people and programs write.</summary>
internal static partial class TimeText
{
    /// <summary>
    /// Parses a date or time that begins with an ISO 8601 date. The time is UTC unless it has an offset. Returns null for any other text.
    /// </summary>
    public static DateTimeOffset? Parse(string text) =>
        Date().IsMatch(text)
        && DateTimeOffset.TryParse(ZoneName().Replace(text, ""), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;

    /// <summary>As <see cref="Parse"/>, for a command line or a query string, which turns the + of an offset into a space.</summary>
    public static DateTimeOffset? ParseArgument(string text) => Parse(LostPlus().Replace(Fraction().Replace(text, ".$1"), "+"));

    /// <summary>Go and Java write nanoseconds, which .NET would round up, and <c>date -Ins</c> puts a comma before them.</summary>
    [GeneratedRegex("[.,]([0-9]{1,7})[0-9]*")]
    private static partial Regex Fraction();

    [GeneratedRegex(@"(?<=:[0-9]{2}(\.[0-9]+)?) +(?=[0-9])")]
    private static partial Regex LostPlus();

    [GeneratedRegex("^[0-9]{4}-[0-9]{2}-[0-9]{2}")]
    private static partial Regex Date();

    /// <summary>Matches a redundant zone name: UTC, or Java's [Europe/Paris] after an offset.</summary>
    [GeneratedRegex(@" UTC$|(?<=Z|[+-][0-9]{2}:[0-9]{2})\[[\w/+-]+\]$")]
    private static partial Regex ZoneName();
}
