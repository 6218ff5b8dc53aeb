using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorCluster.Settings;

/// <summary>A condition of a read model, such as <c>$.total >= 100</c> or <c>$.country in ('DE', 'AT')</c>.</summary>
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
}
