using System.Text;

namespace ActorCluster.Formatting;

internal static class TextInput
{
    /// <summary>Without a mark of its own, <see cref="StreamReader"/> would replace it with a lenient UTF-8 when it finds one.</summary>
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>Reads and closes a stream. It is in the encoding of its byte order mark, or else in the given one, or in UTF-8.</summary>
    /// <exception cref="FormatException">A byte is invalid in that encoding, or is zero.</exception>
    public static string ReadAll(Stream source, Encoding? encoding = null)
    {
        encoding ??= Utf8;
        using var reader = new StreamReader(source, encoding);
        try
        {
            var text = reader.ReadToEnd();

            // The decoder that a mark selects replaces invalid bytes instead of throwing.
            if (!reader.CurrentEncoding.Equals(encoding) && text.Contains('\uFFFD'))
            {
                throw new FormatException($"a character is not valid {NameOf(reader)}");
            }

            return text.Contains('\0')
                ? throw new FormatException("there is a zero byte: this is no text, or UTF-16 without a byte order mark")
                : text;
        }
        catch (DecoderFallbackException e)
        {
            throw new FormatException($"the byte 0x{Convert.ToHexString(e.BytesUnknown ?? [])} is not {NameOf(reader)}", e);
        }
    }

    private static string NameOf(StreamReader reader) => reader.CurrentEncoding.WebName.ToUpperInvariant();
}
