namespace ActorCluster.IO;

/// <summary>Reads files of which the disk has lost some sectors.</summary>
internal static class BadSectors
{
    private const int PageBytes = 4096;
    private const int InputOutputError = 5;
    private const int WindowsCrcError = unchecked((int)0x80070017);

    public static bool AreReportedBy(Exception cause) => cause is IOException { HResult: InputOutputError or WindowsCrcError };

    /// <summary>Reads as many bytes as the file has. After an error it tries each page again, and fills the bad ones with 0xFF.</summary>
    /// <returns>The number of bytes, and whether all of them are the file's own.</returns>
    public static (int Count, bool AreReadable) Read(Stream file, long position, Span<byte> bytes)
    {
        if (TryRead(file, position, bytes) is { } count)
        {
            return (count, true);
        }

        bytes = bytes[..(int)Math.Clamp(file.Length - position, 0, bytes.Length)];
        var areReadable = true;
        for (var done = 0; done < bytes.Length;)
        {
            var page = bytes.Slice(done, (int)Math.Min(bytes.Length - done, PageBytes - ((position + done) % PageBytes)));
            if (TryRead(file, position + done, page) != page.Length)
            {
                page.Fill(byte.MaxValue);
                areReadable = false;
            }

            done += page.Length;
        }

        return (bytes.Length, areReadable);
    }

    private static int? TryRead(Stream file, long position, Span<byte> bytes)
    {
        try
        {
            file.Position = position;
            return file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        }
        catch (IOException cause) when (AreReportedBy(cause))
        {
            return null;
        }
    }
}
