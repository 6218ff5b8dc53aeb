namespace ActorCluster.Snapshots;

/// <summary>
/// Renames a file over one that may be open: a backup, a transfer or the store can read it for hours. Windows does not replace an open
/// file, but it does rename one that this node has opened.
/// </summary>
internal static class FileReplacement
{
    public static void Run(string from, string to) => DiskNames.RetryWhileInUse(() =>
    {
        try
        {
            File.Move(from, to, overwrite: true);
        }
        catch (Exception cause) when (DiskNames.IsInUse(cause) && DiskPath.Exists(to))
        {
            ReplaceOpenFile(from, to);
        }
    });

    /// <summary>
    /// A crash between the two renames leaves no file of that name. So a file with the right content stays where it is. Any other is
    /// damaged, or is a snapshot of which a peer has just sent its own copy.
    /// </summary>
    private static void ReplaceOpenFile(string from, string to)
    {
        if (HaveSameContent(from, to))
        {
            File.Delete(from);
            return;
        }

        var aside = $"{to}.{Guid.NewGuid():N}{PartFile.Suffix}";
        File.Move(to, aside);
        try
        {
            File.Move(from, to);
        }
        catch
        {
            DiskNames.Move(aside, to);
            throw;
        }

        DiskNames.Delete(aside);
    }

    private static bool HaveSameContent(string first, string second)
    {
        using var one = OpenShared(first);
        using var other = OpenShared(second);
        var expected = new byte[64 << 10];
        var found = new byte[expected.Length];
        for (var at = 0L; one.Read(expected) is > 0 and var count; at += count)
        {
            var piece = found.AsSpan(0, count);
            if (BadSectors.Read(other, at, piece) != (count, true) || !piece.SequenceEqual(expected.AsSpan(0, count)))
            {
                return false;
            }
        }

        return one.Length == other.Length;
    }

    private static FileStream OpenShared(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
}
