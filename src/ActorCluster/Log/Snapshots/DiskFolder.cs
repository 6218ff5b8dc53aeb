using ActorCluster.Store;

namespace ActorCluster.Snapshots;

/// <summary>A folder on this machine's disk; made with the first file.</summary>
/// <param name="path">Absolute.</param>
internal sealed class DiskFolder(string path) : ISnapshotFolder
{
    public string Path => path;

    public StoreFolder? Stores { get; init; }

    public IEntryFiles? Entries { get; set; }

    public Action<string> FlushFolder { get; init; } = DiskFlush.FlushFolder;

    public IReadOnlyList<string> Names() =>
        DiskPath.Exists(path) ? [.. Directory.EnumerateFiles(path).Select(file => System.IO.Path.GetFileName(file))] : [];

    public Stream Open(string name) => new FileStream(
        At(name), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 4 << 10, FileOptions.SequentialScan);

    public Stream Create(string name)
    {
        OwnerOnly.CreateFolder(path);
        return new FileStream(At(name), FileMode.Create, FileAccess.Write, FileShare.Read, bufferSize: 0);
    }

    public void Flush(Stream file) => ((FileStream)file).FlushToDisk();

    public void Rename(string from, string to)
    {
        var isNew = !DiskPath.Exists(At(to));
        FileReplacement.Run(At(from), At(to));
        try
        {
            FlushFolder(path);
        }
        catch (IOException) when (isNew)
        {
            // Only a successful snapshot prunes files, so each failed one would leave another.
            Delete(to);
            throw;
        }
    }

    public void Link(SealedSegment segment, string name)
    {
        OwnerOnly.CreateFolder(path);
        HardLink.CreateOrCopy(segment.Path, At(name));
        FlushFolder(path);
    }

    public void Delete(string name) => File.Delete(At(name));

    private string At(string name) => System.IO.Path.Combine(path, name);
}
