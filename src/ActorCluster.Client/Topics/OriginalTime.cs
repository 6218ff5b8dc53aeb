using System.Globalization;

namespace ActorCluster.Client.Topics;

/// <summary>The header in which an imported event keeps the time when it first happened. Copies of the event take it along.</summary>
internal static class OriginalTime
{
    public const string Header = "actorcluster-original-at";

    private const string Format = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK";

    public static string TextOf(DateTimeOffset time) => time.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture);

    /// <summary>Null if the event was not imported.</summary>
    public static DateTimeOffset? In(IReadOnlyDictionary<string, string> headers) => Parse(headers.GetValueOrDefault(Header));

    public static DateTimeOffset? Parse(string? text) =>
        DateTimeOffset.TryParseExact(text, Format, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;
}
