using System.Collections.Concurrent;

namespace ActorCluster.Storage;

/// <summary>
/// A scratch folder with a subfolder for each open store. A node has two for a moment, when a snapshot replaces its state. Nothing in it is
/// needed after a restart.
/// </summary>
/// <param name="path">The folder.</param>
/// <param name="memoryBytes">The native memory of each store.</param>
/// <param name="warn">Reports files that cannot be deleted.</param>
/// <param name="cacheOwner">Another folder, whose block cache these stores use too.</param>
internal sealed class StoreFolder(string path, long memoryBytes, Action<string> warn, StoreFolder? cacheOwner = null) : IDisposable
{
    private const long OfflineMemoryBytes = 64 << 20;

    private readonly ConcurrentDictionary<string, RocksStore> _open = [];
    private readonly Lazy<BlockCache> _cache = cacheOwner?._cache ?? new(() => new BlockCache(memoryBytes / 2));

    public long FileBytes => _open.Values.Sum(store => store.Database.Sum(RocksDatabase.FileBytes));

    /// <summary>For a command that reads a state without a node; null without RocksDB.</summary>
    public static StoreFolder? TemporaryIn(string parent, Action<string> warn) =>
        Rocks.IsAvailable ? new(Path.Combine(parent, $"actorcluster-store-{Guid.NewGuid():N}"), OfflineMemoryBytes, warn) : null;

    /// <summary>Deletes what an earlier process has left.</summary>
    public void Clear() => Delete(path);

    /// <param name="fill">Puts a checkpoint's files into the new store's folder, and returns their size; null for an empty store.</param>
    public RocksStore Open(Func<string, long>? fill = null)
    {
        OwnerOnly.CreateFolder(path);
        var folder = OwnerOnly.CreateFolder(Path.Combine(path, Path.GetRandomFileName()[..8])).FullName;
        try
        {
            var bytes = fill?.Invoke(folder) ?? 0;
            var database = new RocksDatabase(folder, memoryBytes, _cache.Value) { Closed = () => Delete(folder) };
            return _open[folder] = new RocksStore(database) { OpenedBytes = bytes };
        }
        catch
        {
            Delete(folder);
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var store in _open.Values)
        {
            store.Dispose();
        }

        if (cacheOwner is null && _cache.IsValueCreated)
        {
            _cache.Value.Dispose();
        }

        Clear();
    }

    private void Delete(string folder)
    {
        _open.TryRemove(folder, out _);
        try
        {
            if (Directory.Exists(folder))
            {
                Directory.Delete(folder, recursive: true);
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            warn($"{folder} is no longer needed, but cannot be deleted: {cause.Message}");
        }
    }
}
