using System.Globalization;
using System.Text.Json;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>Makes and adds the values of a column: strings, longs, finite doubles or decimals.</summary>
internal sealed class ColumnType(ReadModelColumn column, bool isPostgres)
{
    private const int LongestShown = 100;
    private const decimal Largest = 1e28m;

    /// <summary>The value of a column that no event has written.</summary>
    public object? Empty { get; } = !column.Rules.Adds ? null : column.Type switch { "REAL" => 0d, "DECIMAL" => 0m, _ => (object)0L };

    /// <summary>PostgreSQL's text cannot hold a zero character.</summary>
    public static string WithoutZero(string text) => text.Replace("\0", @"\u0000", StringComparison.Ordinal);

    public static string Shorten(string text) =>
        text.Length > LongestShown ? $"{text[..(LongestShown - (char.IsLowSurrogate(text[LongestShown]) ? 1 : 0))]}…" : text;

    /// <param name="found">What a path has found.</param>
    /// <exception cref="UnfitValueException">The value does not fit the column.</exception>
    public object? Of(object found) => found switch
    {
        long when column.Type == "INTEGER" => found,
        long number => Of(number.ToString(CultureInfo.InvariantCulture)),
        string text when column.Type == "TEXT" => isPostgres ? WithoutZero(text) : text,
        string text => Number(text) ?? throw Unfit($"\"{text}\""),
        _ => OfJson((JsonElement)found),
    };

    /// <exception cref="UnfitValueException">The sum does not fit the column.</exception>
    public object Add(object? sum, object value, int sign) => (sum ?? Empty, value) switch
    {
        (long a, long b) when a + ((Int128)b * sign) is var total && total >= long.MinValue && total <= long.MaxValue => (long)total,
        (double a, double b) when a + (b * sign) is var total && double.IsFinite(total) => total,
        (decimal a, decimal b) when a + (b * sign) is var total && total - a == b * sign && total - (b * sign) == a && Fits(total) =>
            (object)total,
        _ => throw new UnfitValueException($"the sum in column '{column.Name}' would be no {Kind}{Advice}"),
    };

    private string Advice => column is { Type: "DECIMAL", Rules.Scale: null } ? "; give the column a scale, which rounds each value" : "";

    private string Kind => column.Type == "DECIMAL" ? $"DECIMAL of up to {(isPostgres ? 28 : 15)} digits" : column.Type;

    private object? OfJson(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.String => Of(element.GetString()!),
        _ when column.Type == "TEXT" => element.GetRawText(),
        JsonValueKind.True or JsonValueKind.False => Of(element.GetBoolean() ? 1L : 0L),
        JsonValueKind.Number when column.Type == "INTEGER" && element.TryGetInt64(out var whole) => whole,
        JsonValueKind.Number => Number(element.GetRawText()) ?? throw Unfit(element.GetRawText()),
        _ => throw Unfit(element.GetRawText()),
    };

    /// <summary>Languages without integers write 3.0 or 3e0 for 3. "NaN" and "Infinity" are no numbers in JSON or SQLite.</summary>
    private object? Number(string text)
    {
        var culture = CultureInfo.InvariantCulture;
        if (column.Type == "REAL")
        {
            return double.TryParse(text, NumberStyles.Float, culture, out var real) && double.IsFinite(real) ? real : null;
        }

        if (!decimal.TryParse(text, NumberStyles.Float, culture, out var number))
        {
            return null;
        }

        if (column.Type == "INTEGER")
        {
            return decimal.IsInteger(number) && number is >= long.MinValue and <= long.MaxValue ? (long)number : null;
        }

        number = column.Rules.Scale is { } scale ? Math.Round(number, scale, MidpointRounding.AwayFromZero) : number;
        return Fits(number) ? number : null;
    }

    /// <summary>SQLite keeps the nearest double, from which 15 digits can be had back exactly.</summary>
    private bool Fits(decimal number) => Math.Abs(number) < Largest && (isPostgres || (number.Scale <= 4 && Math.Abs(number) < 1e11m)
        || decimal.Parse(number.ToString("G15", CultureInfo.InvariantCulture), NumberStyles.Float, CultureInfo.InvariantCulture) == number);

    private UnfitValueException Unfit(string shown) => new($"{Shorten(shown)} is no {Kind}");
}

/// <summary>An event does not fit its table.</summary>
internal sealed class UnfitValueException(string message) : Exception(PlainText.OneLine(message));
