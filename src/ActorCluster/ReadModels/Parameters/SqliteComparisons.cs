using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using static ActorCluster.ReadModels.ParameterValues;

namespace ActorCluster.ReadModels;

/// <summary>
/// Makes SQLite compare GUIDs, times and decimals by value. It keeps them as text in many forms: its driver writes
/// <c>2030-01-02 12:00:00+00:00</c> and upper-case GUIDs, while JSON has a T, any offset and lower case. So such a parameter gets a
/// collation. An index cannot serve that collation, and a plain comparison with a column gets a wider condition that it can:
/// <c>due > $p</c> becomes <c>(due > $p COLLATE time0 AND due >= '2030-01-01')</c>.
/// </summary>
/// <param name="sql">A statement that SQLite has accepted.</param>
/// <param name="collations">Those of the statement's connection.</param>
/// <param name="typesOf">The declared types, in upper case, of the columns with a name that the statement reads.</param>
internal sealed class SqliteComparisons(string sql, TextCollations collations, Func<string, IEnumerable<string>> typesOf)
{
    private readonly SqlTokens _tokens = new(sql);
    private readonly List<(ColumnComparison Around, string Condition)> _ranges = [];
    private readonly HashSet<int> _collated = [];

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
            else if (value is ExactNumber number)
            {
                RewriteDecimal(at, number.Value);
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
        }
        else if (_tokens.ComparisonAt(at) is { Operator: "=" or "==" } equal && Base64.IsValid(text)
            && typesOf(_tokens.NameAt(equal.Column)).Contains("BLOB"))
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

    /// <summary>A decimal is bound as a number. Only a column that keeps decimals as text needs more: all digits, as text.</summary>
    private void RewriteDecimal(int at, decimal number)
    {
        if ((_tokens.ComparisonAt(at)?.Column ?? _tokens.ListOwnerAt(at)) is not { } column || !_tokens.IsColumn(column)
            || !typesOf(_tokens.NameAt(column)).Any(type => type is "" or "ANY" || type.Contains("TEXT") || type.Contains("CHAR")))
        {
            return;
        }

        _tokens.Surround(at, at, $" coalesce('{number.ToString(CultureInfo.InvariantCulture)}', ", ")");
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
