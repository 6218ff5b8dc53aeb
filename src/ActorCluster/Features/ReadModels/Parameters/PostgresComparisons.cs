using System.Globalization;
using ActorCluster.ReadModels.Queries;

namespace ActorCluster.ReadModels.Parameters;

/// <summary>
/// Makes PostgreSQL compare a time or a GUID by value with a text column, as declared and built-in tables have them. Otherwise it would
/// refuse the parameter as an object, and compare its JSON letter by letter. See <see cref="SqliteComparisons"/> for the added range.
/// </summary>
internal static class PostgresComparisons
{
    public static bool MayApplyTo(SqlRequest request) =>
        request.Parameters.Values.Any(value => value is WrappedValue || (LiteralOf(value) ?? DurationOf(value)) is not null);

    /// <param name="textColumns">The names of the columns of type text.</param>
    public static string Rewrite(SqlRequest request, IReadOnlySet<string> textColumns)
    {
        var tokens = new SqlTokens(request.Sql);
        List<(ColumnComparison Around, string Condition)> ranges = [];
        for (var at = 0; at < tokens.Count; at++)
        {
            var comparison = tokens.ComparisonAt(at);
            if (tokens[at] is not ['$' or '@' or ':', _, ..] || (comparison?.Column ?? tokens.ListOwnerAt(at)) is not { } index
                || !tokens.IsColumn(index) || !textColumns.Contains(tokens.NameAt(index)))
            {
                continue;
            }

            var (column, value) = (tokens[index], request.ValueOf(tokens[at]));
            if (value is WrappedValue { IsList: false } wrapped)
            {
                Unwrap(tokens, at, wrapped);
            }
            else if (DurationOf(value) is { } duration && comparison is { IsOrdering: true })
            {
                tokens.Replace(at, IntervalOf($"'{duration}'"));
                tokens.Replace(index, IntervalOf(column));
            }

            if (LiteralOf(value) is not { } literal)
            {
                continue;
            }

            tokens.Replace(at, $" '{literal}' ");
            if (TextCollations.UtcTicksOf(literal, default) is { } ticks)
            {
                tokens.Replace(index, $$""" CASE WHEN {{column}}::text ~ '^[0-9]{4}-[0-9]{2}-' THEN {{column}}::timestamptz END """);
                if (comparison?.RangeOf(column, DayOf(ticks, -1), DayOf(ticks, 2)) is { } range && new DateTime(ticks).Year < 9999)
                {
                    ranges.Add((comparison, range));
                }
            }
            else if (comparison is null)
            {
                tokens.Surround(at, at, "", $", {SpellingsOf(literal)}");
            }
            else if (comparison.Operator == "=")
            {
                tokens.Surround(comparison.First, comparison.Last, "(", $" OR {column} IN ({SpellingsOf(literal)}))");
            }
        }

        ranges.ForEach(range => tokens.Surround(range.Around.First, range.Around.Last, "(", $" AND {range.Condition})"));
        return tokens.ToString();
    }

    /// <summary>Lets a typed ID match the value inside it, as well as its JSON.</summary>
    private static void Unwrap(SqlTokens tokens, int at, WrappedValue wrapped)
    {
        var text = Convert.ToString(ParameterValues.NumberOf(wrapped.Inner) ?? wrapped.Inner, CultureInfo.InvariantCulture)!;
        var spellings = ParameterValues.IsGuid(text) ? SpellingsOf(text)
            : $"'{ColumnType.WithoutZero(text).Replace("'", "''", StringComparison.Ordinal)}'";
        if (tokens.ComparisonAt(at) is not { } comparison)
        {
            tokens.Surround(at, at, "", $", {spellings}");
            return;
        }

        if (comparison.IsOrdering)
        {
            throw new QueryRefusedException($"the parameter {tokens[at]} is an object, which has no order: pass the value inside it");
        }

        var matches = $"{tokens[comparison.Column]}::text IN ({spellings})";
        tokens.Surround(comparison.First, comparison.Last, "(", $" {(comparison.IsInequality ? "AND NOT" : "OR")} {matches})");
    }

    private static string? DurationOf(object? value) =>
        (value is string text && text.AsSpan().Count(':') == 2 ? TextCollations.DurationOf(text) : value as TimeSpan?)?.ToString("c");

    /// <summary>.NET writes <c>-7.01:00:00</c> for <c>-7 days -01:00:00</c>.</summary>
    private static string IntervalOf(string text) => $@" regexp_replace({text}::text, '^(-?)([0-9]+)[.]', '\1\2 days \1')::interval ";

    private static string SpellingsOf(string id) => $"'{id.ToUpperInvariant()}', '{id.ToLowerInvariant()}'";

    private static string DayOf(long ticks, int days) => $"'{TextCollations.TextOf(ticks + (days * TimeSpan.TicksPerDay), "yyyy-MM-dd")}'";

    /// <summary>A GUID or a time, in characters that are safe between quotes; null for any other value.</summary>
    private static string? LiteralOf(object? value) => value switch
    {
        Guid id => $"{id}",
        DateTime time => $"{time:O}",
        DateTimeOffset time => $"{time:O}",
        string text when ParameterValues.LocalTimeOf(text) is { } time => LiteralOf(time),
        string text when (ParameterValues.IsGuid(text) || ParameterValues.IsTime(text))
            && text.All(each => char.IsAsciiLetterOrDigit(each) || each is '-' or '+' or ':' or '.') => text,
        _ => null,
    };
}
