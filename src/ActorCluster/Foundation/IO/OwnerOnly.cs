namespace ActorCluster.IO;

/// <summary>
/// Creates folders and files that other users cannot read. Existing ones keep their modes. On Windows, permissions are inherited.
/// </summary>
internal static class OwnerOnly
{
    private const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates a folder. Missing parent folders get the default mode.</summary>
    public static DirectoryInfo CreateFolder(string path) => OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(path)
        : Directory.CreateDirectory(path, ReadWrite | UnixFileMode.UserExecute);

    /// <summary>Writes a small file durably. A reader finds its old content or its new one.</summary>
    public static void Replace(string path, ReadOnlySpan<byte> content)
    {
        var part = $"{path}.part";
        using (var file = OpenFile(part, FileMode.Create))
        {
            file.Write(content);
            file.FlushToDisk();
        }

        DiskNames.Move(part, path, overwrite: true);
        DiskFlush.FlushFolder(Path.GetDirectoryName(path)!);
    }

    /// <summary>Opens a file for writing, and locks it.</summary>
    public static FileStream OpenFile(string path, FileMode mode, FileShare share = FileShare.None)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, Share = share };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = ReadWrite;
        }

        return new FileStream(path, options);
    }
}
