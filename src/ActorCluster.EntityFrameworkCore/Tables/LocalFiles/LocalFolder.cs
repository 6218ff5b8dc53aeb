namespace ActorCluster.EntityFrameworkCore.Tables.LocalFiles;

/// <summary>The folder of one instance's local tables. A lock file keeps other instances out. Thread-safe.</summary>
/// <param name="choose">Gets the folder's path, or null for a temporary one. It may start an embedded node.</param>
/// <param name="contexts">The names of the host's contexts that have local tables.</param>
internal sealed class LocalFolder(Func<string?> choose, IReadOnlyList<string> contexts) : IDisposable
{
    private const string LockName = "tables.lock";

    private readonly Lock _gate = new();
    private readonly HashSet<string> _caughtUp = [];
    private FileStream? _lock;
    private string? _path;
    private bool _isTemporary;
    private bool _isDisposed;

    /// <returns>The folder's path.</returns>
    /// <exception cref="InvalidOperationException">The host has no such folder, or cannot use it.</exception>
    public string Claim()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_path is null)
            {
                var chosen = choose();
                var path = chosen ?? Directory.CreateTempSubdirectory("actorcluster-tables-").FullName;
                _lock = TakeLock(path);
                _isTemporary = chosen is null;
                _path = path;
            }

            return _path;
        }
    }

    /// <summary>The files of a context, and those of contexts that the application has renamed or removed.</summary>
    public List<LocalFileName> FilesOf(string context) =>
    [
        .. Directory.GetFiles(Claim()).Select(LocalFileName.Parse).OfType<LocalFileName>()
            .Where(file => file.Context == context || IsUnknown(file)),
    ];

    /// <summary>Notes that a context's file has caught up.</summary>
    /// <returns>The files that nothing needs any longer, including those of which a user has left only the write-ahead log.</returns>
    public List<LocalFileName> NoteCaughtUp(LocalFileName current)
    {
        bool haveAllCaughtUp;
        lock (_gate)
        {
            _caughtUp.Add(current.Context);
            haveAllCaughtUp = _caughtUp.IsSupersetOf(contexts);
        }

        var files = Directory.GetFiles(Claim()).Select(LocalFileName.ParseAnyPart).OfType<LocalFileName>().Distinct();

        // The file of an unknown context may belong to any one that was renamed.
        return [.. files.Where(file => file.Context == current.Context ? file != current : haveAllCaughtUp && IsUnknown(file))];
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _lock?.Dispose();
            if (_isTemporary)
            {
                _isTemporary = false;
                Directory.Delete(_path!, recursive: true);
            }
        }
    }

    private static FileStream TakeLock(string path)
    {
        try
        {
            Directory.CreateDirectory(path);
            return new(Path.Combine(path, LockName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new InvalidOperationException(
                $"the local tables cannot use {path}. Each running instance needs a folder of its own that it may write: {cause.Message}",
                cause);
        }
    }

    private bool IsUnknown(LocalFileName file) => !contexts.Contains(file.Context);
}
