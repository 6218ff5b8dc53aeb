using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace ActorCluster.Hocon;

/// <summary>
/// Turns the bytes of a file into text: UTF-8, or what a byte order mark says. Bytes of another encoding are refused, never guessed.
/// </summary>
internal static class HoconText
{
    private const string NoText = "there is a zero byte: this is no text, or UTF-16 without a byte order mark. Save it as UTF-8";

    /// <exception cref="HoconException">The file is in another encoding, or is no text.</exception>
    public static HoconSource Decode(string path, ReadOnlySpan<byte> bytes)
    {
        if (TextBytes.MarkOf(bytes) is { } marked)
        {
            return Check(new HoconSource(path, DecodeMarked(path, marked.Encoding, bytes[marked.Mark.Length..])));
        }

        bytes = bytes.StartsWith("\uFEFF"u8) ? bytes[3..] : bytes;
        var chars = new char[bytes.Length];
        var status = Utf8.ToUtf16(bytes, chars, out var read, out var written, replaceInvalidSequences: false);
        var source = new HoconSource(path, new string(chars, 0, written));
        if (status == OperationStatus.Done)
        {
            return Check(source);
        }

        throw new HoconPlace(source, written).Error(bytes.Contains((byte)0)
            ? NoText
            : $"the byte 0x{bytes[read]:X2} is not UTF-8; the file seems to be in an older encoding, such as Windows-1252 (\"ANSI\"). "
                + "Save it as UTF-8");
    }

    /// <summary>Refuses U+0000, which no text has, and gives the text lines.</summary>
    public static HoconSource Check(HoconSource source)
    {
        var zero = source.Text.IndexOf('\0', StringComparison.Ordinal);
        if (zero >= 0)
        {
            throw new HoconPlace(source, zero).Error(NoText);
        }

        // Some editors still end lines as old Macs did. To HOCON such a file is one line, and its first comment would hide the rest.
        return source.Text.Contains('\n') ? source : source with { Text = source.Text.Replace('\r', '\n') };
    }

    private static string DecodeMarked(string path, Encoding encoding, ReadOnlySpan<byte> bytes)
    {
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException e)
        {
            throw new HoconException(
                $"{path} begins with the byte order mark of {encoding.WebName}, but is not in that encoding. Save it as UTF-8", e);
        }
    }
}
