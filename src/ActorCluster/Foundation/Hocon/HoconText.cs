namespace ActorCluster.Hocon;

/// <summary>
/// Turns the bytes of a file into text: UTF-8, or what a byte order mark says. Bytes of another encoding are refused, never guessed.
/// </summary>
internal static class HoconText
{
    /// <exception cref="HoconException">The file is in another encoding, or is no text.</exception>
    public static HoconSource Read(string path, Stream content)
    {
        try
        {
            return Check(new HoconSource(path, TextInput.ReadAll(content)));
        }
        catch (FormatException e)
        {
            throw new HoconException($"{path}: {e.Message}. Save it as UTF-8", e);
        }
    }

    /// <summary>Refuses U+0000, which no text has, and gives the text lines.</summary>
    public static HoconSource Check(HoconSource source)
    {
        var zero = source.Text.IndexOf('\0', StringComparison.Ordinal);
        if (zero >= 0)
        {
            throw new HoconPlace(source, zero).Error("there is a zero character: this is no text");
        }

        // Some editors still end lines as old Macs did. To HOCON such a file is one line, and its first comment would hide the rest.
        return source.Text.Contains('\n') ? source : source with { Text = source.Text.Replace('\r', '\n') };
    }
}
