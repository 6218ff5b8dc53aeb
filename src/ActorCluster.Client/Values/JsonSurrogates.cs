using System.Buffers;
using System.Globalization;

namespace ActorCluster.Client.Values;

/// <summary>Half of a surrogate pair, such as <c>"\ud83d"</c>, is valid JSON, but .NET cannot read it as a string.</summary>
internal static class JsonSurrogates
{
    public const int EscapeLength = 6;

    /// <summary>
    /// Turns each lone surrogate into the six literal characters of its escape, so that .NET can read all strings and names in the JSON.
    /// Returns the same memory if the JSON has no surrogate escapes.
    /// </summary>
    public static ReadOnlyMemory<byte> EscapeHalves(ReadOnlyMemory<byte> json)
    {
        var rest = json.Span;
        if (rest.IndexOf("\\ud"u8) < 0 && rest.IndexOf("\\uD"u8) < 0)
        {
            return json;
        }

        var escaped = new ArrayBufferWriter<byte>(json.Length + 16);
        while (IndexOfHalf(rest, 0) is >= 0 and var at)
        {
            escaped.Write(rest[..at]);
            escaped.Write("\\"u8);
            escaped.Write(rest.Slice(at, EscapeLength));
            rest = rest[(at + EscapeLength)..];
        }

        escaped.Write(rest);
        return escaped.WrittenMemory;
    }

    /// <summary>Returns the position of the next lone surrogate's escape, or -1. The start must not be inside an escape.</summary>
    public static int IndexOfHalf(ReadOnlySpan<byte> json, int start)
    {
        while (start < json.Length && json[start..].IndexOf((byte)'\\') is >= 0 and var distance)
        {
            var at = start + distance;
            var first = Surrogate(json[at..]);
            if (first is { } half && !char.IsSurrogatePair(half, Surrogate(json[(at + EscapeLength)..]) ?? '\0'))
            {
                return at;
            }

            // The character after a backslash may be a backslash itself.
            start = at + (first is null ? 2 : 2 * EscapeLength);
        }

        return -1;
    }

    /// <summary>Returns the surrogate if the text begins with the escape of one; otherwise null.</summary>
    private static char? Surrogate(ReadOnlySpan<byte> text) =>
        text.Length >= EscapeLength && text[0] == '\\' && text[1] == 'u'
        && ushort.TryParse(text[2..EscapeLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code)
        && char.IsSurrogate((char)code)
            ? (char)code
            : null;
}
