using System.Globalization;

namespace ActorCluster.Core.Events;

/// <summary>Where reading a topic begins. The default is the first event that the topic still has.</summary>
/// <param name="Kind">How the place is named.</param>
/// <param name="Value">The offset, or the time in milliseconds since 1970 (UTC).</param>
internal readonly record struct StartAt(StartKind Kind, long Value = 0)
{
    /// <summary>The first event that the topic still has.</summary>
    public static StartAt First => default;

    /// <summary>The newest event.</summary>
    public static StartAt Last => new(StartKind.Last);

    /// <summary>The next event that is published.</summary>
    public static StartAt Now => new(StartKind.Now);

    /// <summary>The event with this offset.</summary>
    public static StartAt Offset(long offset) => new(StartKind.Offset, offset);

    /// <summary>The first event that was published at this time or later.</summary>
    public static StartAt Time(DateTimeOffset time) => new(StartKind.Time, time.ToUnixTimeMilliseconds());

    /// <summary>Reads <c>first</c>, <c>last</c>, <c>now</c>, an offset (0 is the first), or an ISO 8601 time (UTC by default).</summary>
    /// <returns>Null if it is none of these.</returns>
    public static StartAt? Parse(string text) => text.Trim().ToUpperInvariant() switch
    {
        "FIRST" => First,
        "LAST" => Last,
        "NOW" => Now,
        var word when long.TryParse(word, CultureInfo.InvariantCulture, out var offset) =>
            offset switch { < 0 => null, 0 => First, _ => Offset(offset) },
        var word => TimeText.ParseArgument(word) is { } time ? Time(time) : null,
    };
}

/// <summary>The kinds of <see cref="StartAt"/>; numbered as in the log.</summary>
internal enum StartKind
{
    First = 0,
    Last = 1,
    Now = 2,
    Offset = 3,
    Time = 4,
}
