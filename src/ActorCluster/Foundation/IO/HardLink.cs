namespace ActorCluster.IO;

/// <summary>Gives an immutable file a second name.</summary>
internal static class HardLink
{
    /// <summary>Returns false if the name is taken, or the file system refuses the link.</summary>
    public static bool TryCreate(string existing, string name)
    {
        try
        {
            File.CreateHardLink(name, existing);
            return true;
        }
        catch (Exception refusal) when (refusal is IOException or UnauthorizedAccessException)
        {
            // Each caller then copies or renames the file, which reports a fault of the disk.
            return false;
        }
    }

    /// <summary>Falls back to a flushed copy if the file system has no hard links, or the names are on different ones.</summary>
    public static void CreateOrCopy(string existing, string name)
    {
        if (TryCreate(existing, name))
        {
            return;
        }

        Copy(existing, name);
    }

    /// <summary>Makes a flushed copy, which gets its name only when it is whole.</summary>
    public static void Copy(string existing, string name)
    {
        var part = $"{name}.part";
        try
        {
            using (var source = File.Open(existing, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete))
            using (var copy = File.Create(part))
            {
                source.CopyTo(copy);
                copy.FlushToDisk();
            }

            DiskNames.Move(part, name, overwrite: true);
        }
        finally
        {
            DiskNames.Delete(part);
        }
    }
}
