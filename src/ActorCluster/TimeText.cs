using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorCluster;

/// <summary>Times as people and programs write them.</summary>
internal static partial class TimeText
{
    /// <summary>A date or a time that begins as in ISO 8601, in UTC unless it has an offset; null for any other text.</summary>
    public static DateTimeOffset? Parse(string text) =>
        Date().IsMatch(text)
        && DateTimeOffset.TryParse(ZoneName().Replace(text, ""), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;

    [GeneratedRegex("^[0-9]{4}-[0-9]{2}-[0-9]{2}")]
    private static partial Regex Date();

    /// <summary>A name that adds nothing: UTC, or Java's [Europe/Paris] behind an offset.</summary>
    [GeneratedRegex(@" UTC$|(?<=Z|[+-][0-9]{2}:[0-9]{2})\[[\w/+-]+\]$")]
    private static partial Regex ZoneName();
}
