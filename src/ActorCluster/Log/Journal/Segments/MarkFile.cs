namespace ActorCluster.Journal.Segments;

/// <summary>Writes a <see cref="JournalMark"/> in place. New promises are flushed at once, and other changes on request.</summary>
/// <param name="folder">Has the file.</param>
/// <param name="isIntact">Whether the file was read as an intact mark.</param>
internal sealed class MarkFile(IJournalFolder folder, bool isIntact) : IDisposable
{
    private IJournalFile? _file;
    private byte[]? _promises;

    public bool IsIntact { get; private set; } = isIntact;

    public bool IsFlushed { get; private set; } = true;

    public void Write(JournalMark mark, bool flushes)
    {
        if (_file is null && !IsIntact)
        {
            // A write to a part of a bad sector would fail.
            folder.Delete(JournalMark.Name);
        }

        var hasNewPromises = mark.Summary.Promises != _promises;
        _file ??= folder.Open(JournalMark.Name);
        mark.Write(_file, hasNewPromises);
        IsFlushed = flushes || hasNewPromises;
        if (IsFlushed)
        {
            _file.Flush();
        }

        _promises = mark.Summary.Promises;
        IsIntact = true;
    }

    public void Dispose() => _file?.Dispose();
}
