namespace ActorCluster;

/// <summary>Formats user text for places that allow only one line, such as log lines and tables on a terminal.</summary>
internal static class PlainText
{
    /// <summary>
    /// Replaces each line break and other control character with its escape, such as <c>\n</c>. Returns the same string if it has none.
    /// </summary>
    public static string OneLine(string text) => text.Any(IsControl) ? string.Concat(text.Select(Escape)) : text;

    private static string Escape(char character) => character switch
    {
        '\n' => "\\n",
        '\r' => "\\r",
        '\t' => "\\t",
        _ => IsControl(character) ? $"\\u{(int)character:x4}" : character.ToString(),
    };

    private static bool IsControl(char character) => char.IsControl(character) || character is '\u2028' or '\u2029';

    /// <summary>The beginning of a long text, followed by an ellipsis. It splits no surrogate pair.</summary>
    internal static string Cut(string text, int maxLength) =>
        text.Length <= maxLength ? text : $"{text[..(char.IsLowSurrogate(text[maxLength]) ? maxLength - 1 : maxLength)]}…";

    /// <summary>A number with its noun, such as "1 event" or "1,200 events".</summary>
    internal static string Count(long count, string one, string many) =>
        FormattableString.Invariant($"{count:N0} {(count == 1 ? one : many)}");
}
