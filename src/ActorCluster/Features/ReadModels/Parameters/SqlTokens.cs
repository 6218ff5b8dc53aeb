using System.Text.RegularExpressions;

namespace ActorCluster.ReadModels.Parameters;

/// <summary>A condition that compares a column with parameters and nothing else.</summary>
/// <param name="First">The index of its first token.</param>
/// <param name="Last">The index of its last token.</param>
/// <param name="Column">The index of the column's token.</param>
/// <param name="Operator">As if the column were on the left: <c>=</c>, <c>&lt;</c> and so on.</param>
internal sealed record ColumnComparison(int First, int Last, int Column, string Operator)
{
    public bool IsOrdering => Operator is "<" or "<=" or ">" or ">=";

    public bool IsInequality => Operator is "!=" or "<>";

    /// <summary>A wider condition for a parameter whose spellings all lie between two texts; null if there is none.</summary>
    public string? RangeOf(string column, string lowest, string highest) => Operator switch
    {
        "!=" or "<>" => null,
        ['>', ..] => $"{column} >= {lowest}",
        ['<', ..] => $"{column} <= {highest}",
        _ => $"{column} BETWEEN {lowest} AND {highest}",
    };
}

/// <summary>The tokens of a statement, and text to put around them.</summary>
internal sealed partial class SqlTokens
{
    private const string Name = """(?>[\w\u0080-\uffff][\w$\u0080-\uffff]*|(?:"[^"]*")+|(?:`[^`]*`)+|\[[^\]]*\])""";

    private static readonly string[] s_operators = ["=", "==", "is", "!=", "<>", "<", "<=", ">", ">="];
    private static readonly string[] s_openers = ["where", "and", "or", "on", "having", "when", "("];
    private static readonly string[] s_closers =
        ["", ";", ")", "and", "or", "then", "where", "group", "order", "limit", "union", "except", "intersect", "join", "left", "inner"];

    private readonly string _sql;
    private readonly Match[] _tokens;
    private readonly (string? Before, string? Instead, string? After)[] _additions;

    /// <summary>Saves each item of a long list the walk to its start.</summary>
    private (int Item, int First) _lastListed;

    public SqlTokens(string sql)
    {
        (_sql, _tokens) = (sql, [.. Token().Matches(sql).Where(token => !token.Groups["comment"].Success)]);
        _additions = new (string?, string?, string?)[_tokens.Length];
    }

    public int Count => _tokens.Length;

    /// <summary>The token as it is written; empty beyond both ends.</summary>
    public string this[int index] => index >= 0 && index < Count ? _tokens[index].Value : "";

    public string Word(int index) => this[index].ToLowerInvariant();

    /// <summary>The name of a column, without its table and quotes.</summary>
    public string NameAt(int index) => _tokens[index].Groups["name"].Value.Trim('"', '`', '[', ']');

    /// <summary>The names that a column's qualifier may stand for: itself, and what it is an alias of.</summary>
    public IEnumerable<string> TablesAt(int index)
    {
        if (_tokens[index].Groups["name"].Captures is not [.., var table, _])
        {
            return [];
        }

        return Enumerable.Range(0, Count).Where(at => this[at].Equals(table.Value, StringComparison.OrdinalIgnoreCase))
            .SelectMany(at => new[] { at, at - (Word(at - 1) == "as" ? 2 : 1) }).Where(IsColumn).Select(NameAt);
    }

    public void Replace(int index, string text) => _additions[index].Instead = text;

    /// <summary>Later additions go outside earlier ones.</summary>
    public void Surround(int first, int last, string before, string after)
    {
        _additions[first].Before = before + _additions[first].Before;
        _additions[last].After += after;
    }

    /// <summary>The condition around a parameter; null if the parameter is part of a larger expression.</summary>
    public ColumnComparison? ComparisonAt(int at)
    {
        ColumnComparison? found =
            Word(at - 1) == "between" && Word(at + 1) == "and" ? new(at - 2, at + 2, at - 2, ">=")
            : Word(at - 3) == "between" && Word(at - 1) == "and" ? new(at - 4, at, at - 4, "<=")
            : s_operators.Contains(Word(at - 1)) ? new(at - 2, at, at - 2, Word(at - 1))
            : s_operators.Contains(Word(at + 1)) ? new(at, at + 2, at + 2, Mirrored(Word(at + 1)))
            : null;
        return found is not null && IsColumn(found.Column)
            && s_openers.Contains(Word(found.First - 1)) && s_closers.Contains(Word(found.Last + 1)) ? found : null;

        static string Mirrored(string sign) => sign switch { "<" => ">", "<=" => ">=", ">" => "<", ">=" => "<=", _ => sign };
    }

    /// <summary>If a parameter is an item of <c>x IN (…)</c>, the index of the last token of x.</summary>
    public int? ListOwnerAt(int at)
    {
        if (this[at + 1] is not ("," or ")"))
        {
            return null;
        }

        var first = at;
        while (this[first - 1] == "," && this[first - 2] != ")")
        {
            first = first == _lastListed.Item ? _lastListed.First : first - 2;
        }

        _lastListed = (at, first);
        return OwnerOf(first - 1);
    }

    /// <summary>If a parameter is the list in <c>x IN (SELECT value FROM json_each(…))</c>, the index of the last token of x.</summary>
    public int? JsonListOwnerAt(int at) =>
        string.Join(' ', Enumerable.Range(at - 5, 5).Select(Word)) == "select value from json_each (" && this[at + 1] + this[at + 2] == "))"
            ? OwnerOf(at - 6)
            : null;

    public bool IsColumn(int index) =>
        this[index] is [not (>= '0' and <= '9'), ..] && _tokens[index].Groups["name"].Success && Word(index) is not ("null" or "end");

    public override string ToString() => string.Concat(_tokens.Select((token, at) =>
    {
        var gap = _sql[(at == 0 ? 0 : _tokens[at - 1].Index + _tokens[at - 1].Length)..token.Index];
        return gap + _additions[at].Before + (_additions[at].Instead ?? token.Value) + _additions[at].After;
    }));

    private int? OwnerOf(int open) => this[open] == "(" && Word(open - 1) == "in" ? open - (Word(open - 2) == "not" ? 3 : 2) : null;

    [GeneratedRegex($$"""
        (?<comment>--[^\n]*|/\*(?s:.*?)(?:\*/|\z))|(?>'[^']*')+|[$@:?][\w$\u0080-\uffff]+
        |(?<name>{{Name}})(?:\.(?<name>{{Name}}))*|->>?|<<|>>|<>|[<>=!]=|\|\||\S
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Token();
}
