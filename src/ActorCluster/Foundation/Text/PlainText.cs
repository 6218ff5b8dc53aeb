using System.Globalization;
using System.Text;

namespace ActorCluster;

/// <summary>Formats user text for places that allow only one line, such as log lines and tables on a terminal.</summary>
public static class PlainText
{
    /// <summary>
    /// Replaces each line break and other control character with its escape, such as <c>\n</c>. Returns the same string if it has none.
    /// </summary>
    public static string OneLine(string text)
    {
        if (!text.Any(IsControl))
        {
            return text;
        }

        var line = new StringBuilder(text.Length + 8);
        foreach (var character in text)
        {
            _ = character switch
            {
                '\n' => line.Append("\\n"),
                '\r' => line.Append("\\r"),
                '\t' => line.Append("\\t"),
                _ when IsControl(character) => line.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}"),
                _ => line.Append(character),
            };
        }

        return line.ToString();
    }

    private static bool IsControl(char character) => char.IsControl(character) || character is '\u2028' or '\u2029';

    /// <summary>A number with its noun, such as "1 event" or "1,200 events".</summary>
    internal static string Count(long count, string one, string many) =>
        FormattableString.Invariant($"{count:N0} {(count == 1 ? one : many)}");
}
