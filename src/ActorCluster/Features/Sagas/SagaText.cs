using System.Text;
using System.Text.RegularExpressions;
using static ActorCluster.Client.Values.JsonSurrogates;

namespace ActorCluster.Sagas;

/// <summary>Brings text of services and programs into a form that can be stored and handed out again.</summary>
internal static partial class SagaText
{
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
        byte[]? mended = null;
        for (var at = IndexOfHalf(json.Span, 0); at >= 0; at = IndexOfHalf(json.Span, at + EscapeLength))
        {
            mended ??= json.ToArray();
            @"\ufffd"u8.CopyTo(mended.AsSpan(at));
        }

        return mended ?? json;
    }

    /// <summary>A URL, valid or not, for a message: without <c>user:password@</c>.</summary>
    public static string WithoutLogin(string url) => Login().Replace(url, "$1");

    /// <summary>The second form is a password with an unescaped '/', '?' or '#'. Digits after the colon are a port.</summary>
    [GeneratedRegex(@"^([^/]*//)?(?:[^/?#]*@|[^/?#:\[]*:(?![0-9]*[/?#])[^@]*@)")]
    private static partial Regex Login();
}
