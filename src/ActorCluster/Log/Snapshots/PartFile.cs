namespace ActorCluster.Snapshots;

/// <summary>
/// A file that gets its name only when it is whole; disposed before that, it is deleted. It is flushed a few megabytes at a time, so
/// that the last flush does not hold up the journal on the same disk.
/// </summary>
internal sealed class PartFile(ISnapshotFolder folder, string partName) : IDisposable
{
    public const string Suffix = ".part";

    private const long FlushedAtOnce = 8 << 20;

    private readonly Stream _file = folder.Create(partName);
    private long _flushed;
    private bool _isOpen = true;

    public long Length { get; private set; }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        _file.Write(bytes);
        Length += bytes.Length;
        if (Length - _flushed >= FlushedAtOnce)
        {
            folder.Flush(_file);
            _flushed = Length;
        }
    }

    public Stream Open() => folder.Open(partName);

    /// <summary>The file is on the disk under this name when this returns.</summary>
    public void Publish(string name)
    {
        folder.Flush(_file);
        _file.Dispose();
        folder.Rename(partName, name);
        _isOpen = false;
    }

    public void Dispose()
    {
        if (!_isOpen)
        {
            return;
        }

        _isOpen = false;
        try
        {
            _file.Dispose();
        }
        finally
        {
            folder.Delete(partName);
        }
    }
}
