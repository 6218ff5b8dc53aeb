using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using ActorCluster.ReadModels.Queries;
using static ActorCluster.ReadModels.Parameters.ParameterValues;

namespace ActorCluster.ReadModels.Parameters;

/// <summary>
/// Makes SQLite compare GUIDs, times, durations and numbers by value. It keeps them as text in many forms: its driver writes
/// <c>2030-01-02 12:00:00+00:00</c> and upper-case GUIDs, while JSON has a T, any offset and lower case. So such a parameter gets a
/// collation. An index cannot serve that collation, and a plain comparison with a column gets a wider condition that it can:
/// <c>due > $p</c> becomes <c>(due > $p COLLATE time0 AND due >= '2030-01-01')</c>.
/// </summary>
/// <param name="sql">A statement that SQLite has accepted.</param>
/// <param name="collations">Those of the statement's connection.</param>
/// <param name="typesOf">The declared types, in upper case, of the columns that a name and its possible tables may mean.</param>
internal sealed class SqliteComparisons(
    string sql, TextCollations collations, Func<string, IEnumerable<string>, IEnumerable<string>> typesOf)
{
    private const int MaxDecimalPlaces = 28;

    private readonly SqlTokens _tokens = new(sql);
    private readonly List<(ColumnComparison Around, string Condition)> _ranges = [];
    private readonly HashSet<int> _collated = [];
    private readonly Dictionary<int, string[]> _types = [];

    /// <param name="values">By their names in the statement, as <see cref="ParameterValues"/> gives them.</param>
    public string Rewrite(IReadOnlyDictionary<string, object?> values)
    {
        for (var at = 0; at < _tokens.Count; at++)
        {
            var value = values.GetValueOrDefault(_tokens[at]);
            if (value is null || IsUsedAsText(at))
            {
                continue;
            }

            if (value is string text)
            {
                RewriteText(at, text);
            }
            else if (NumberOf(value) is { } number)
            {
                RewriteNumber(at, number, isInteger: value is not ExactNumber && decimal.IsInteger(number));
            }
        }

        _ranges.ForEach(range => _tokens.Surround(range.Around.First, range.Around.Last, "(", $" AND {range.Condition})"));
        return _tokens.ToString();
    }

    /// <summary>The first item of a JSON list of strings; empty for any other text.</summary>
    private static string FirstItemOf(string json) => json.Split('"', 3) is [var start, var item, _] && start.Trim() == "["
        ? item.Replace(JsonEncodedText.Encode("+").Value, "+", StringComparison.Ordinal)
        : "";

    private bool IsUsedAsText(int at) => _tokens.Word(at - 1) is "||" or "like" or "glob" or "match"
        || _tokens.Word(at + 1) is "||" or "collate"
        || (_tokens[at - 1] == "(" && _tokens.Word(at - 2)
            is "lower" or "upper" or "replace" or "substr" or "date" or "datetime" or "julianday" or "unixepoch");

    private void RewriteText(int at, string text)
    {
        var name = _tokens[at];
        if (IsGuid(text))
        {
            RewriteGuid(at, $"upper({name})", $"lower({name})");
        }
        else if ((LocalTimeOf(text)?.Offset ?? (IsTime(text) ? TimeSpan.Zero : null)) is { } assumed)
        {
            // No offset moves a date by more than a day.
            var ticks = TextCollations.UtcTicksOf(text, assumed)!.Value;
            Collate(_tokens.ListOwnerAt(at) ?? at, collations.Times(assumed));
            AddRange(at, $"'{DayOf(ticks - TimeSpan.TicksPerDay)}'", $"'{DayOf(ticks + TimeSpan.TicksPerDay)}~'");
        }
        else if (text.AsSpan().Count(':') == 2 && TextCollations.DurationOf(text) is not null)
        {
            // A duration has one spelling, so equality needs no collation and keeps its index.
            if (_tokens.ComparisonAt(at) is not { IsOrdering: false } && _tokens.ListOwnerAt(at) is null)
            {
                Collate(at, collations.Durations());
            }
        }
        else if (_tokens.JsonListOwnerAt(at) is { } owner)
        {
            if (IsGuid(FirstItemOf(text)))
            {
                _tokens.Surround(at + 1, at + 1, "", Spelled("upper") + Spelled("lower"));
            }
            else if (IsTime(FirstItemOf(text)))
            {
                Collate(owner, collations.Times(TimeSpan.Zero));
            }
            else if (!text.Contains('"') && text.Any(char.IsAsciiDigit) && MayHoldText(owner))
            {
                _tokens.Surround(at - 4, at - 4, "CAST(", " AS TEXT)");
                CompareAsDecimal(owner);
            }
        }
        else if (_tokens.ComparisonAt(at) is { Operator: "=" or "==" } equal && Base64.IsValid(text)
            && TypesAt(equal.Column).Contains("BLOB"))
        {
            // JSON has bytes in base64.
            var bytes = Convert.ToHexString(Convert.FromBase64String(text));
            _tokens.Surround(equal.First, equal.Last, "(", $" OR {_tokens[equal.Column]} = x'{bytes}')");
        }

        static string DayOf(long ticks) => TextCollations.TextOf(ticks, "yyyy-MM-dd");

        string Spelled(string function) => $" UNION SELECT {function}(value) FROM json_each({name})";
    }

    private void RewriteGuid(int at, string upper, string lower)
    {
        if (_tokens.ListOwnerAt(at) is not null)
        {
            _tokens.Surround(at, at, "", $", {upper}, {lower}");
            return;
        }

        Collate(at, "NOCASE");
        if (_tokens.ComparisonAt(at) is { Operator: "=" or "==" or "is" } equal)
        {
            _ranges.Add((equal, $"{_tokens[equal.Column]} IN ({_tokens[at]}, {upper}, {lower})"));
        }
        else
        {
            AddRange(at, upper, lower);
        }
    }

    /// <summary>A number is bound as one. Only a column that keeps decimals as text needs more: all digits, as text.</summary>
    private void RewriteNumber(int at, decimal number, bool isInteger)
    {
        var comparison = _tokens.ComparisonAt(at);
        if ((comparison?.Column ?? _tokens.ListOwnerAt(at)) is not { } column || !MayHoldText(column))
        {
            return;
        }

        var digits = number.ToString(CultureInfo.InvariantCulture);
        if (!isInteger || comparison is { IsOrdering: true })
        {
            _tokens.Surround(at, at, $" coalesce('{digits}', ", ")");
            CompareAsDecimal(column);
            return;
        }

        // An integer is often a key. Listing its spellings keeps the index, and keeps the key '007' apart from 7.
        var spellings = string.Join(", ", Enumerable.Range(1, MaxDecimalPlaces).Select(zeros => $"'{digits}.{new string('0', zeros)}'"));
        if (comparison is null)
        {
            _tokens.Surround(at, at, "", $", {spellings}");
            return;
        }

        var isSpelled = $"({_tokens[column]} IN ({spellings}) AND {_tokens[column]} IS NOT NULL)";
        _tokens.Surround(comparison.First, comparison.Last, "(", $" {(comparison.IsInequality ? "AND NOT" : "OR")} {isSpelled})");
    }

    private string[] TypesAt(int column) =>
        _types.GetValueOrDefault(column) ?? (_types[column] = [.. typesOf(_tokens.NameAt(column), _tokens.TablesAt(column))]);

    private bool MayHoldText(int column) =>
        _tokens.IsColumn(column) && TypesAt(column).Any(type => type is "" or "ANY" || type.Contains("TEXT") || type.Contains("CHAR"));

    private void CompareAsDecimal(int column)
    {
        if (_collated.Add(column))
        {
            _tokens.Surround(column, column, " CAST(", $" AS TEXT) COLLATE {collations.Decimals()} ");
        }
    }

    private void Collate(int at, string collation)
    {
        if (_collated.Add(at))
        {
            _tokens.Surround(at, at, "", $" COLLATE {collation} ");
        }
    }

    /// <summary>All spellings of the parameter lie between <paramref name="lowest"/> and <paramref name="highest"/>.</summary>
    private void AddRange(int at, string lowest, string highest)
    {
        if (_tokens.ComparisonAt(at) is { } found && found.RangeOf(_tokens[found.Column], lowest, highest) is { } range)
        {
            _ranges.Add((found, range));
        }
    }
}
