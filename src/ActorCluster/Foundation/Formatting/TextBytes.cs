using System.Text;
using System.Text.Unicode;

namespace ActorCluster;

/// <summary>
/// Converts the bytes of a request or a file to UTF-8. A byte order mark takes precedence over the declared encoding, and the default is
/// UTF-8. Bytes in any other encoding are refused; the encoding is never guessed.
/// </summary>
public static class TextBytes
{
    private const string NoText = "there is a zero byte: this is no text, or UTF-16 without a byte order mark";

    private static readonly MarkedEncoding[] Marked =
    [
        // UTF-32 first: its mark begins with that of UTF-16.
        new([0xFF, 0xFE, 0, 0], new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true)),
        new([0, 0, 0xFE, 0xFF], new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true)),
        new([0xFF, 0xFE], new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true)),
        new([0xFE, 0xFF], new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true)),
    ];

    /// <summary>Returns the text in UTF-8, without a byte order mark. Text that is already UTF-8 is not copied.</summary>
    /// <param name="bytes">The text as received.</param>
    /// <param name="charset">The name of the declared encoding, such as <c>windows-1252</c>; null if none is declared.</param>
    /// <exception cref="EncodingException">
    /// The encoding is unknown, the bytes are invalid in it, or the text contains a zero byte. The message gives the problem, and the
    /// position of an invalid byte.
    /// </exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> bytes, string? charset = null)
    {
        if (MarkOf(bytes.Span) is { } marked)
        {
            return Recode(bytes.Span[marked.Mark.Length..], marked.Encoding, "its byte order mark says");
        }

        if (bytes.Span.StartsWith("\uFEFF"u8))
        {
            return Check(bytes[3..]);
        }

        return charset is not null && EncodingOf(charset) is { CodePage: not 65001 } declared
            ? Recode(bytes.Span, declared, "is declared")
            : Check(bytes);
    }

    /// <summary>Decodes the bytes to a string, by the same rules as <see cref="ToUtf8"/>.</summary>
    /// <inheritdoc cref="ToUtf8"/>
    public static string Decode(ReadOnlyMemory<byte> bytes, string? charset = null) => Encoding.UTF8.GetString(ToUtf8(bytes, charset).Span);

    /// <summary>
    /// Returns the encoding that the text's byte order mark indicates; null if the text has no mark, or has the mark of UTF-8.
    /// </summary>
    /// <param name="beginning">At least four bytes, or the whole text.</param>
    public static Encoding? MarkedEncodingOf(ReadOnlySpan<byte> beginning) => MarkOf(beginning)?.Encoding;

    internal static MarkedEncoding? MarkOf(ReadOnlySpan<byte> bytes)
    {
        foreach (var marked in Marked)
        {
            if (bytes.StartsWith(marked.Mark))
            {
                return marked;
            }
        }

        return null;
    }

    private static Encoding EncodingOf(string charset)
    {
        // Some programs write names that .NET does not know.
        var name = charset.Trim().Trim('"', '\'').ToLowerInvariant() switch
        {
            "utf8" => "utf-8",
            "cp1252" => "windows-1252",
            var other => other,
        };
        try
        {
            return CodePagesEncodingProvider.Instance
                .GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback)
                ?? Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new EncodingException($"the encoding '{name}' is not known; use UTF-8", isUnknown: true);
        }
    }

    private static ReadOnlyMemory<byte> Recode(ReadOnlySpan<byte> bytes, Encoding encoding, string source)
    {
        try
        {
            return Check(Encoding.UTF8.GetBytes(encoding.GetString(bytes)));
        }
        catch (DecoderFallbackException e)
        {
            throw new EncodingException($"byte {e.Index + 1} is not {encoding.WebName}, which {source}; use UTF-8");
        }
    }

    private static ReadOnlyMemory<byte> Check(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span.Contains((byte)0))
        {
            throw new EncodingException($"{NoText}; use UTF-8");
        }

        if (Utf8.IsValid(bytes.Span))
        {
            return bytes;
        }

        Utf8.ToUtf16(bytes.Span, new char[bytes.Length], out var valid, out _, replaceInvalidSequences: false);
        var before = bytes.Span[..valid];
        throw new EncodingException(
            $"the byte 0x{bytes.Span[valid]:X2} at line {before.Count((byte)'\n') + 1}, "
            + $"byte {valid - before.LastIndexOf((byte)'\n')} is not UTF-8; "
            + "the text seems to be in an older encoding, such as Latin-1 or Windows-1252 (\"ANSI\")");
    }
}

/// <summary>An encoding and the byte order mark that identifies it.</summary>
internal sealed record MarkedEncoding(byte[] Mark, Encoding Encoding);

/// <summary>Thrown if bytes are not valid text in the expected encoding.</summary>
/// <param name="message">Names the encoding and the position of the invalid bytes.</param>
/// <param name="isUnknown">See <see cref="IsUnknown"/>.</param>
public sealed class EncodingException(string message, bool isUnknown = false) : FormatException(message)
{
    /// <summary>Whether the declared encoding is unknown to .NET.</summary>
    public bool IsUnknown => isUnknown;
}
