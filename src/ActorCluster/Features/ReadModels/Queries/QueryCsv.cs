using System.Globalization;

namespace ActorCluster.ReadModels.Queries;

/// <summary>Answers of queries as CSV (RFC 4180). NULL is an empty cell, and an empty text is <c>""</c>.</summary>
internal static class QueryCsv
{
    public static string Line(IEnumerable<object?> values) => $"{string.Join(',', values.Select(Cell))}\r\n";

    private static string Cell(object? value) => value switch
    {
        string text => Text(text),
        byte[] blob => Text(Convert.ToBase64String(blob)),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };

    /// <summary>An apostrophe keeps a spreadsheet from running a text as a formula.</summary>
    private static string Text(string text)
    {
        var isFormula = text is ['\t' or '\r' or '\n', ..] || text.TrimStart() is ['=' or '+' or '-' or '@', ..];
        text = isFormula ? $"'{text}" : text;
        return text == "" || text.AsSpan().ContainsAny(",;\"\t\r\n") ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;
    }
}
