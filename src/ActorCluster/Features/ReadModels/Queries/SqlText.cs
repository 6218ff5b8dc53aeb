using System.Text;
using System.Text.RegularExpressions;

namespace ActorCluster.ReadModels.Queries;

/// <summary>
/// A query, written again so that PostgreSQL splits it into the same words as this class: without comments, and with a space before each
/// quote, which rules out the strings and names that have escapes. Its parameters are numbered.
/// </summary>
internal sealed partial class SqlText
{
    private const string Word = @"[A-Za-z_\u0080-\uffff][A-Za-z0-9_\u0080-\uffff]*";
    private const string Gap = @"(?>[ \t\r\n\f\v]+|--[^\r\n]*|/\*(?s:.*?)\*/)+";

    /// <summary>What stands before the colon in <c>list[1:n]</c>.</summary>
    private const string SliceStart = @"\[[^\[\]']{0,200}[\w)]";

    private readonly StringBuilder _text = new();
    private readonly Dictionary<(string Name, bool IsTested), int> _numbers = [];

    /// <exception cref="QueryRefusedException">It is not one SELECT, or a parameter has no value.</exception>
    public SqlText(SqlRequest request)
    {
        var (depth, before, name) = (0, "", (string?)null);
        foreach (Match token in Token().Matches(request.Sql))
        {
            var text = token.Value;
            if (token.Groups["gap"].Success)
            {
                _text.Append(' ');
                continue;
            }

            if (text == ";")
            {
                RequireEnd(request.Sql[token.Index..]);
                break;
            }

            if (before == "" && text.ToLowerInvariant() is not ("select" or "with" or "values" or "table" or "("))
            {
                throw new QueryRefusedException(SqlRequest.OnlySelect);
            }

            depth += text == "(" ? 1 : text == ")" ? -1 : 0;
            if (depth < 0 || text is "'" or "\"" or "$" or "/*")
            {
                throw new QueryRefusedException($"syntax error at {text}{(text == "$" ? ": a parameter is written like $name" : "")}");
            }

            if (text == "(" && name is not null)
            {
                Called.Add(name);
            }

            name = token.Groups["word"].Success
                ? string.Concat(text.Select(each => char.IsAscii(each) ? char.ToLowerInvariant(each) : each))
                : text[0] == '"' ? text[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal)
                : null;
            if (before == "." && name is not null)
            {
                Selected.Add(name);
            }

            _text.Append(token.Groups["parameter"].Success ? Parameter(token, request) : text[0] is '\'' or '"' ? $" {text}" : text);
            before = text;
        }

        if (before == "" || depth > 0)
        {
            throw new QueryRefusedException(depth > 0 ? "syntax error: a ( is not closed" : "there is no statement");
        }
    }

    /// <summary>The values of $1, $2, …</summary>
    public List<object?> Values { get; } = [];

    /// <summary>The names before a parenthesis.</summary>
    public HashSet<string> Called { get; } = [];

    /// <summary>The names after a dot: PostgreSQL takes <c>x.f</c> for <c>f(x)</c>.</summary>
    public HashSet<string> Selected { get; } = [];

    /// <exception cref="QueryRefusedException">More than semicolons and comments follows a statement.</exception>
    public static void RequireEnd(string tail)
    {
        if (Token().Matches(tail).FirstOrDefault(token => !token.Groups["gap"].Success && token.Value != ";") is { } more)
        {
            throw new QueryRefusedException($"one statement at a time, please: '{tail[more.Index..].Trim()}' follows the first");
        }
    }

    /// <summary>The user's name for the parameter with whose number a message of PostgreSQL ends; null if it ends otherwise.</summary>
    public string? ParameterIn(string message) =>
        _numbers.FirstOrDefault(each => message.EndsWith($"${each.Value}", StringComparison.Ordinal)).Key.Name;

    public override string ToString() => _text.ToString();

    [GeneratedRegex($$"""
        (?<gap>{{Gap}})|(?>'[^']*')+|(?>"[^"]*")+|(?<word>{{Word}})|::|@@|/\*
        |(?<parameter>([$@]|(?<!{{SliceStart}}):){{Word}}|\$[0-9]+)(?=(?<tested>(?i:\s+is\s+(not\s+)?null\b))?)|(?s:.)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Token();

    private string Parameter(Match token, SqlRequest request)
    {
        var (name, value) = (token.Value, request.ValueOf(token.Value));

        // PostgreSQL finds no type for the first parameter in "$city IS NULL OR city = $city".
        var isTested = token.Groups["tested"].Success;
        if (_numbers.TryAdd((name, isTested), Values.Count + 1))
        {
            Values.Add(value);
        }

        return $" ${_numbers[(name, isTested)]}{(isTested && value is null or string ? "::text" : "")} ";
    }
}
