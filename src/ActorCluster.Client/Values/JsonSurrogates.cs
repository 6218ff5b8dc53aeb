using System.Buffers;
using System.Globalization;

namespace ActorCluster.Client;

/// <summary>Half of a surrogate pair, such as <c>"\ud83d"</c>, is valid JSON, but .NET cannot read it as a string.</summary>
internal static class JsonSurrogates
{
    private const int EscapeLength = 6;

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
        while (rest.IndexOf((byte)'\\') is >= 0 and var at)
        {
            escaped.Write(rest[..at]);
            rest = rest[at..];
            var length = Surrogate(rest) switch
            {
                null => Math.Min(2, rest.Length),
                { } high when char.IsHighSurrogate(high) && Surrogate(rest[EscapeLength..]) is { } low && char.IsLowSurrogate(low) =>
                    2 * EscapeLength,
                _ => 0,
            };
            if (length == 0)
            {
                escaped.Write("\\"u8);
                length = EscapeLength;
            }

            escaped.Write(rest[..length]);
            rest = rest[length..];
        }

        escaped.Write(rest);
        return escaped.WrittenMemory;
    }

    /// <summary>Returns the surrogate if the text begins with the escape of one; otherwise null.</summary>
    private static char? Surrogate(ReadOnlySpan<byte> text) =>
        text.Length >= EscapeLength && text[0] == '\\' && text[1] == 'u'
        && ushort.TryParse(text[2..EscapeLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code)
        && char.IsSurrogate((char)code)
            ? (char)code
            : null;
}
