using System.Globalization;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels.Parameters;

/// <summary>Collations that compare the times, durations and decimals that SQLite keeps as text by value. Each is a total order.</summary>
internal sealed class TextCollations(SqliteConnection connection)
{
    private readonly HashSet<string> _created = [];

    /// <summary>Reads ISO 8601, with a T or a space; null for any other text.</summary>
    /// <param name="assumed">The offset of a time that has none.</param>
    public static long? UtcTicksOf(string text, TimeSpan assumed) =>
        text is [_, _, _, _, '-', _, _, '-', _, _] or [_, _, _, _, '-', _, _, '-', _, _, 'T' or ' ', _, _, ':', ..]
        && DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var time)
            ? Clamp(time.Ticks - (time.Kind == DateTimeKind.Unspecified ? assumed.Ticks : 0))
            : null;

    public static string TextOf(long utcTicks, string format) =>
        new DateTime(Clamp(utcTicks)).ToString(format, CultureInfo.InvariantCulture);

    /// <returns>The name of the collation.</returns>
    public string Times(TimeSpan assumed)
    {
        // One side is the parameter, which is the same for all rows.
        (string? Text, long? Ticks) first = default, second = default;
        return Create($"time{(int)assumed.TotalMinutes}".Replace('-', '_'), (left, right) =>
        {
            first = first.Text == left ? first : (left, UtcTicksOf(left, assumed));
            second = second.Text == right ? second : (right, UtcTicksOf(right, assumed));
            return first.Ticks is { } one && second.Ticks is { } other
                ? one.CompareTo(other)
                : string.CompareOrdinal(Canonical(left, first.Ticks), Canonical(right, second.Ticks));
        });

        static string Canonical(string text, long? ticks) => ticks is { } known ? TextOf(known, "O") : text;
    }

    /// <returns>The name of the collation. As in SQLite itself, numbers come before other texts.</returns>
    public string Decimals() => Create("decimals", By(NumberOf));

    /// <returns>The name of the collation.</returns>
    public string Durations() => Create("durations", By(DurationOf));

    /// <summary>Reads a <see cref="TimeSpan"/> as JSON and the driver write it; null for any other text.</summary>
    public static TimeSpan? DurationOf(string text) =>
        text.Contains(':') && TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out var duration) ? duration : null;

    private static Comparison<string> By<T>(Func<string, T?> parse)
        where T : struct, IComparable<T> => (left, right) => (parse(left), parse(right)) switch
        {
            ({ } one, { } other) => one.CompareTo(other),
            (null, null) => string.CompareOrdinal(left, right),
            (var one, _) => one is null ? 1 : -1,
        };

    private static long Clamp(long ticks) => Math.Clamp(ticks, 0, DateTime.MaxValue.Ticks);

    private static decimal? NumberOf(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    private string Create(string name, Comparison<string> comparison)
    {
        if (_created.Add(name))
        {
            connection.CreateCollation(name, comparison);
        }

        return name;
    }
}
