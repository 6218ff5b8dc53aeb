using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Aspire;

/// <summary>
/// A folder for one run of an AppHost. A debugger ends an AppHost without disposing anything, so each run also deletes the folders of
/// earlier runs. An open lock file protects the folder of a run that is still alive, such as a parallel test.
/// </summary>
internal sealed class RunFolder : IDisposable
{
    private readonly ILogger<RunFolder> _log;
    private readonly FileStream _lock;

    public RunFolder(IAspireStore store, ILogger<RunFolder> log)
    {
        _log = log;
        var runs = Directory.CreateDirectory(System.IO.Path.Combine(store.BasePath, "actorcluster", "runs")).FullName;
        foreach (var earlier in Directory.GetDirectories(runs))
        {
            DeleteUnlessLocked(earlier);
        }

        Path = System.IO.Path.Combine(runs, System.IO.Path.GetRandomFileName());
        _lock = Lock(Path);
        Directory.CreateDirectory(Path);
    }

    public string Path { get; }

    public void Dispose()
    {
        _lock.Dispose();
        DeleteUnlessLocked(Path);
    }

    private static FileStream Lock(string folder) =>
        new($"{folder}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, bufferSize: 0, FileOptions.DeleteOnClose);

    private void DeleteUnlessLocked(string folder)
    {
        try
        {
            using var held = Lock(folder);
            Directory.Delete(folder, recursive: true);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            _log.LogDebug(cause, "{Folder} is in use, and is left for a later run to delete", folder);
        }
    }
}
