namespace ActorCluster.Journal.Segments;

/// <summary>A journal's files on this machine's disk. The folder is created with the first file.</summary>
/// <param name="Path">The folder of the segments.</param>
/// <param name="MarkPath">It is outside that folder, so that it also reveals the loss or an old copy of the whole folder.</param>
internal sealed record DiskJournalFolder(string Path, string MarkPath) : IJournalFolder
{
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    public bool Exists => DiskPath.Exists(Path) || DiskPath.Exists(MarkPath);

    public string Parent => System.IO.Path.GetDirectoryName(Path)!;

    /// <summary>The Raft log in the folder of a node or a replica.</summary>
    public static DiskJournalFolder OfLog(string folder) =>
        new(Settings.DataDirectory.JournalFolder(folder), System.IO.Path.Combine(folder, JournalMark.Name));

    public static DiskJournalFolder OfRegisters(string folder) =>
        new(System.IO.Path.Combine(folder, "register-journal"), System.IO.Path.Combine(folder, $"register-{JournalMark.Name}"));

    public IReadOnlyList<string> Names() => DiskPath.Exists(Path) ? [.. new DirectoryInfo(Path).GetFiles().Select(file => file.Name)] : [];

    public Stream? Read(string name)
    {
        try
        {
            return DiskPath.Exists(At(name)) ? new FileStream(At(name), FileMode.Open, FileAccess.Read, Shared, 64 << 10) : null;
        }
        catch (FileNotFoundException)
        {
            return null; // The running journal has just sealed or deleted it.
        }
    }

    public IJournalFile Open(string name)
    {
        var isSegment = name != JournalMark.Name;
        if (isSegment && !DiskPath.Exists(Path))
        {
            // A late write must not bring back the folder of a replica that was deleted.
            if (!DiskPath.Exists(Parent))
            {
                throw new DirectoryNotFoundException($"{Parent} is gone");
            }

            OwnerOnly.CreateFolder(Path);
        }

        // A new file stays open until its writer has it. Otherwise a reader on Windows could take it first, and forbid writes.
        using var created = DiskPath.Exists(At(name)) ? null : OwnerOnly.OpenFile(At(name), FileMode.CreateNew, Shared);
        DiskFlush.FlushFolder(System.IO.Path.GetDirectoryName(At(name))!);
        if (isSegment)
        {
            DiskFlush.FlushFolder(Parent);
        }

        return new DiskFile(new FileStream(At(name), FileMode.Open, FileAccess.Write, Shared, bufferSize: 0));
    }

    public bool Rename(string from, string to)
    {
        if (!DiskPath.Exists(At(from)))
        {
            return false;
        }

        File.Move(At(from), At(to), overwrite: true);
        DiskFlush.FlushFolder(Path);
        return true;
    }

    public void Delete(string name)
    {
        if (DiskPath.Exists(At(name)))
        {
            File.Delete(At(name));
            DiskFlush.FlushFolder(System.IO.Path.GetDirectoryName(At(name))!);
        }
    }

    private string At(string name) => name == JournalMark.Name ? MarkPath : System.IO.Path.Combine(Path, name);

    private sealed class DiskFile(FileStream file) : IJournalFile
    {
        private readonly Microsoft.Win32.SafeHandles.SafeFileHandle _handle = file.SafeFileHandle;

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            try
            {
                RandomAccess.Write(_handle, bytes, position);
            }
            catch (ArgumentOutOfRangeException cause)
            {
                // This is how .NET reports EFBIG.
                throw new IOException($"{file.Name} has reached the limit on the size of files", cause);
            }
        }

        public void Truncate(long length) => RandomAccess.SetLength(_handle, length);

        public void Flush()
        {
            if (OperatingSystem.IsLinux())
            {
                DiskFlush.FlushJournal(_handle);
            }
            else
            {
                file.FlushToDisk();
            }
        }

        public void Dispose() => file.Dispose();
    }
}
