namespace ActorCluster.Settings;

/// <summary>The data of a node that does not run. It cannot be started until this is disposed.</summary>
internal sealed class OfflineDataDirectory : IDisposable
{
    /// <summary>Stands between a node's name and the time in the name of a folder with data that was put aside.</summary>
    public const string PutAsideMark = "-put-aside-";

    private readonly IDisposable _claim;
    private readonly string _folder;

    private OfflineDataDirectory(IDisposable claim, string folder) => (_claim, _folder) = (claim, folder);

    /// <summary>Takes a node's folder, which is made where it is not there.</summary>
    /// <exception cref="SettingsException">The node runs, or the folder cannot be written.</exception>
    public static OfflineDataDirectory Take(NodeSettings settings) => new(DataDirectory.Claim(settings), settings.DataDirectory);

    /// <summary>Whether the folder is a node's own, and whether that node runs.</summary>
    /// <param name="folder">Any folder.</param>
    /// <returns>Null if it is no node's folder.</returns>
    public static bool? IsInUse(string folder)
    {
        var file = Path.Combine(folder, DataDirectory.LockFile);
        if (!File.Exists(file))
        {
            return null;
        }

        try
        {
            using var claim = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.None);
            return false;
        }
        catch (IOException cause)
        {
            const int ReadOnlyFileSystem = 30;
            return cause.HResult != ReadOnlyFileSystem;
        }
    }

    /// <summary>Moves all that is in the folder into another one beside it; nothing is deleted.</summary>
    /// <param name="now">Names that folder.</param>
    /// <returns>Its path; null where there was nothing to move.</returns>
    /// <exception cref="IOException">Something could not be moved; what had been before is in the other folder.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public string? PutAside(DateTimeOffset now)
    {
        var entries = Directory.GetFileSystemEntries(_folder).Where(entry => Path.GetFileName(entry) != DataDirectory.LockFile)
            .Order(StringComparer.Ordinal).ToList();
        if (entries.Count == 0)
        {
            return null;
        }

        var aside = $"{_folder}{PutAsideMark}{now.UtcDateTime:yyyyMMdd'T'HHmmss'Z'}";
        for (var number = 2; Directory.Exists(aside); number++)
        {
            aside = $"{_folder}{PutAsideMark}{now.UtcDateTime:yyyyMMdd'T'HHmmss'Z'}-{number}";
        }

        OwnerOnly.CreateFolder(aside);
        entries.ForEach(entry => DiskNames.MoveFolder(entry, Path.Combine(aside, Path.GetFileName(entry))));
        return aside;
    }

    public void Dispose() => _claim.Dispose();
}
