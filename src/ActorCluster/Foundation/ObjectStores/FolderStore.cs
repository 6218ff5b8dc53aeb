using System.Runtime.CompilerServices;

namespace ActorCluster.ObjectStores;

/// <summary>
/// Keeps each object in a file. Several processes may share the folder. A file gets its name only after it is complete and flushed.
/// </summary>
internal sealed class FolderStore(string folder) : IObjectStore
{
    private const string DraftsName = ".drafts";

    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(1);
    private static readonly Lock Renaming = new();

    public string Location { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));

    /// <summary>Whether a missing folder is a share that is not mounted. Otherwise it is empty, and the first write creates it.</summary>
    public bool MustExist { get; init; }

    private string Drafts => Path.Combine(Location, DraftsName);

    public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        RunAsync(() => Create(PathOf(name), content.Span), cancellation);

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) => RunAsync(() => Read(PathOf(name)), cancellation);

    public async IAsyncEnumerable<StoredObject> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var parent = prefix[..(prefix.LastIndexOf('/') + 1)];
        var found = await RunAsync(() => List(parent, prefix).OrderBy(each => each.Name, StringComparer.Ordinal).ToList(), cancellation);
        foreach (var each in found)
        {
            yield return each;
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) => RunAsync(() => Delete(PathOf(name)), cancellation);

    public void Dispose()
    {
    }

    private static byte[]? Read(string path)
    {
        try
        {
            return File.ReadAllBytes(path);
        }
        catch (IOException cause) when (cause is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private static bool Delete(string path)
    {
        try
        {
            DiskNames.Delete(path);
            return true;
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }
    }

    private static IEnumerable<FileSystemInfo> EntriesOf(string path)
    {
        try
        {
            return new DirectoryInfo(path).EnumerateFileSystemInfos();
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    private static void CreateFolder(string path)
    {
        if (!Directory.Exists(path) && Path.GetDirectoryName(path) is { } parent)
        {
            CreateFolder(parent);
            OwnerOnly.CreateFolder(path);
            DiskFlush.FlushFolder(parent);
        }
    }

    private bool Create(string path, ReadOnlySpan<byte> content)
    {
        var parent = Path.GetDirectoryName(path)!;
        CreateFolder(parent);
        CreateFolder(Drafts);
        var draft = Path.Combine(Drafts, $"{Guid.NewGuid():N}.part");
        try
        {
            using (var file = OwnerOnly.OpenFile(draft, FileMode.CreateNew))
            {
                file.Write(content);
                file.FlushToDisk();
            }

            DeleteDraftsBefore(File.GetLastWriteTimeUtc(draft) - AbandonedAfter);
            var isCreated = HardLink.TryCreate(draft, path) || (!File.Exists(path) && RenameIfAbsent(draft, path));

            // The loser flushes too, because it relies on the winner's object.
            DiskFlush.FlushFolder(parent);
            return isCreated;
        }
        finally
        {
            DiskNames.Delete(draft);
        }
    }

    /// <summary>For file systems without hard links. On Unix, .NET checks the target and renames in two steps, so this locks.</summary>
    private bool RenameIfAbsent(string draft, string path)
    {
        lock (Renaming)
        {
            using var otherProcesses = OwnerOnly.OpenFile(Path.Combine(Drafts, "lock"), FileMode.OpenOrCreate);
            if (File.Exists(path))
            {
                return false;
            }

            DiskNames.Move(draft, path);
            return true;
        }
    }

    private void DeleteDraftsBefore(DateTime time)
    {
        foreach (var draft in Directory.GetFiles(Drafts, "*.part").Where(draft => File.GetLastWriteTimeUtc(draft) < time))
        {
            DiskNames.Delete(draft);
        }
    }

    private IEnumerable<StoredObject> List(string parent, string prefix)
    {
        if (File.Exists(Location))
        {
            throw new IOException("it is a file, not a folder");
        }

        foreach (var entry in EntriesOf(PathOf(parent)))
        {
            var name = parent + entry.Name;
            if (name is DraftsName or "lost+found" || !name.StartsWith(prefix, StringComparison.Ordinal))
            {
                continue;
            }

            if (entry is FileInfo { Exists: true } file)
            {
                yield return new(name, file.Length, file.LastWriteTimeUtc);
            }
            else if (entry is DirectoryInfo)
            {
                foreach (var each in List($"{name}/", prefix))
                {
                    yield return each;
                }
            }
        }
    }

    private string PathOf(string name)
    {
        if (Path.IsPathRooted(name) || name.Split('/', '\\').Contains(".."))
        {
            throw new ObjectStoreException(ObjectStoreFault.Unusable, $"The name {name} leads out of the store {Location}.");
        }

        return Path.Combine(Location, name);
    }

    /// <summary>A network share can hang. It must hold neither a thread of the pool, nor a caller that has cancelled.</summary>
    private async Task<T> RunAsync<T>(Func<T> call, CancellationToken cancellation)
    {
        try
        {
            return await BlockingThreads.RunAsync(CallIfPresent).WaitAsync(cancellation);
        }
        catch (Exception cause) when (cause is (IOException and not ObjectStoreException) or UnauthorizedAccessException)
        {
            throw new ObjectStoreException(ObjectStoreFault.Unavailable, $"The store {Location} is unavailable: {cause.Message}", cause);
        }

        T CallIfPresent() => MustExist && !Directory.Exists(Location)
            ? throw new IOException("there is no folder. Mount it, or create it for a new service")
            : call();
    }
}
