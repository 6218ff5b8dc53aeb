using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ActorCluster.Core.Records;

/// <summary>A condition on an event, such as <c>$.total >= 100</c> or <c>$.country in ('DE', 'AT')</c>.</summary>
/// <param name="Path">What is compared.</param>
/// <param name="Operator">How.</param>
/// <param name="Values">With what: strings, decimals, booleans or null.</param>
internal sealed partial record ConditionText(string Path, string Operator, IReadOnlyList<object?> Values)
{
    private const string Name = @"\.[\w-]+|\['([^']|'')*'\]";
    private const string AnyPath = $@"(\$|@item)({Name}|\[[0-9]+\])*|@headers({Name})|@offset|@at|@type|@key|@data|@index";
    private const string Value = @"\s*(?<value>'([^']|'')*'|""[^""]*""|-?[0-9]{1,20}(\.[0-9]{1,8})?|true|false|null)\s*";

    public static bool IsPath(string text) => PathPattern().IsMatch(text);

    /// <summary>Whether a path speaks of an element of a list.</summary>
    public static bool IsOfItem(string path) => path == "@index" || path.StartsWith("@item", StringComparison.Ordinal);

    /// <summary>Null for a text that is no condition.</summary>
    public static ConditionText? Parse(string text) => Pattern().Match(text) is { Success: true, Groups: var groups }
        ? new(groups["path"].Value, groups["op"].Value, [.. groups["value"].Captures.Select(value => ValueOf(value.Value))])
        : null;

    /// <summary>The same for conditions that differ only in the spaces between their parts.</summary>
    public static string Normalized(string text) => Pattern().Match(text) is { Success: true, Groups: var groups }
        ? $"{groups["path"]} {groups["op"]} {string.Join(',', groups["value"].Captures)}"
        : text;

    /// <summary>Says where a text that is no condition goes wrong. Positions count characters from 1.</summary>
    public static string ProblemIn(string text)
    {
        var read = BeginningPattern().Match(text);
        var expected = !read.Groups["path"].Success ? "a path like $.total, @type, @key or @headers.name"
            : !read.Groups["op"].Success ? "one of = != < <= > >= or in (…)"
            : !read.Groups["value"].Success || read.Groups["comma"].Success ? "a value: 'text', a number, true, false or null"
            : read.Groups["list"].Success && !read.Groups["closed"].Success ? "a comma or )"
            : "the end; give further conditions as items of the list";
        return $"at position {read.Length + 1}, expected {expected}";
    }

    /// <summary>The same condition, which compares the values that are times as instants.</summary>
    public ConditionText WithTimes() => this with
    {
        Values = [.. Values.Select(value => value is string text && text.Contains(':') ? TimeText.Parse(text) ?? value : value)],
    };

    /// <summary>A missing value counts as null. Values of different kinds are unequal and have no order.</summary>
    /// <param name="found">What the event has at the path: a long, a string, a <see cref="JsonElement"/> or null.</param>
    /// <param name="value">One of <see cref="Values"/>.</param>
    public bool Holds(object? found, object? value) => (Operator, Compare(found, value)) switch
    {
        ("!=" or "<>", var order) => order != 0,
        ("<", var order) => order < 0,
        ("<=", var order) => order <= 0,
        (">", var order) => order > 0,
        (">=", var order) => order >= 0,
        (_, var order) => order == 0,
    };

    private static int? Compare(object? found, object? value) => (found, value) switch
    {
        (null or JsonElement { ValueKind: JsonValueKind.Null }, null) => 0,
        (JsonElement { ValueKind: JsonValueKind.True }, true) or (JsonElement { ValueKind: JsonValueKind.False }, false) => 0,
        (JsonElement { ValueKind: JsonValueKind.String } text, _) => Compare(text.GetString(), value),
        (JsonElement { ValueKind: JsonValueKind.Number } json, decimal other) =>
            json.TryGetDecimal(out var number) ? number.CompareTo(other) : Math.Sign(json.GetDouble()),
        (string text, DateTimeOffset other) => TimeText.Parse(text)?.CompareTo(other),
        (string text, string other) => string.CompareOrdinal(text, other),
        (string text, decimal other) when decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) =>
            number.CompareTo(other),
        (long number, decimal other) => decimal.Compare(number, other),
        _ => null,
    };

    private static object? ValueOf(string text) => text switch
    {
        "null" => null,
        "true" or "false" => text == "true",
        ['"', .., '"'] => text[1..^1],
        ['\'', .., '\''] => text[1..^1].Replace("''", "'", StringComparison.Ordinal),
        _ => decimal.Parse(text, CultureInfo.InvariantCulture),
    };

    [GeneratedRegex($"^({AnyPath})$")]
    private static partial Regex PathPattern();

    [GeneratedRegex($@"^\s*(?<path>{AnyPath})(\s*(?<op>==?|!=|<>|<=?|>=?){Value}|\s+(?<op>(?i:in))\s*\({Value}(,{Value})*\)\s*)$")]
    private static partial Regex Pattern();

    /// <summary>Matches as much of a condition as is right.</summary>
    [GeneratedRegex($@"^\s*((?<path>{AnyPath})\s*((?<op>==?|!=|<>|<=?|>=?)\s*({Value})?|(?<=\s)(?<op>(?<list>(?i:in)))\s*\(\s*"
        + $@"({Value}(,{Value})*((?<comma>,)\s*|(?<closed>\))\s*)?)?)?)?")]
    private static partial Regex BeginningPattern();
}
