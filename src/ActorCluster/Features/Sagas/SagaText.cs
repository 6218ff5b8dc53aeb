using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorCluster.Sagas;

/// <summary>Brings text of services and programs into a form that can be stored and handed out again.</summary>
internal static partial class SagaText
{
    private const int EscapeLength = 6;

    /// <summary>The beginning of a text, on one line: control characters become spaces, and half an emoji becomes U+FFFD.</summary>
    public static string Short(string text, int maxLength)
    {
        var line = new StringBuilder();
        foreach (var rune in text.EnumerateRunes())
        {
            if (line.Length + rune.Utf16SequenceLength > maxLength)
                return line.Append('…').ToString();
            line.Append(Rune.IsControl(rune) ? " " : rune.ToString());
        }

        return line.ToString();
    }

    /// <summary>
    /// JSON whose strings can all be read: an escape that is half of a surrogate pair, as JavaScript writes for text that was cut, becomes
    /// <c>\ufffd</c>. The same memory where there is none.
    /// </summary>
    public static ReadOnlyMemory<byte> Mend(ReadOnlyMemory<byte> json)
    {
        var bytes = json.Span;
        byte[]? mended = null;
        for (var i = 0; i < bytes.Length; i++)
        {
            if (bytes[i] != '\\')
                continue;
            if (Escaped(bytes, i) is not { } unit)
            {
                // What follows is escaped, and may be a backslash itself.
                i++;
                continue;
            }

            if (char.IsHighSurrogate(unit) && Escaped(bytes, i + EscapeLength) is { } next && char.IsLowSurrogate(next))
            {
                i += (2 * EscapeLength) - 1;
                continue;
            }

            if (char.IsSurrogate(unit))
                @"\ufffd"u8.CopyTo((mended ??= bytes.ToArray()).AsSpan(i));
            i += EscapeLength - 1;
        }

        return mended ?? json;
    }

    /// <summary>A URL, valid or not, for a message: without <c>user:password@</c>.</summary>
    public static string WithoutLogin(string url) => Login().Replace(url, "$1");

    /// <summary>The second form is a password with an unescaped '/', '?' or '#'. Digits after the colon are a port.</summary>
    [GeneratedRegex(@"^([^/]*//)?(?:[^/?#]*@|[^/?#:\[]*:(?![0-9]*[/?#])[^@]*@)")]
    private static partial Regex Login();

    /// <summary>The character that an escape such as <c>\u00e9</c> stands for; null where there is no such escape.</summary>
    private static char? Escaped(ReadOnlySpan<byte> json, int at) =>
        at + EscapeLength <= json.Length && json[at] == '\\' && json[at + 1] == 'u'
        && Utf8Parser.TryParse(json.Slice(at + 2, 4), out ushort unit, out var read, 'x') && read == 4
            ? (char)unit
            : null;
}
