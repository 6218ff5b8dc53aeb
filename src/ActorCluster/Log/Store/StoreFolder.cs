using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster.Store;

/// <summary>
/// A scratch folder with a subfolder for each open store. A node has several while it sends or receives a snapshot. Nothing in it is
/// needed after a restart.
/// </summary>
/// <param name="path">The folder.</param>
/// <param name="memoryBytes">The native memory of each store.</param>
/// <param name="warn">Reports files that cannot be deleted, a full disk, and a file system that RocksDB cannot write.</param>
/// <param name="cacheOwner">Another folder, whose block cache these stores use too.</param>
internal sealed class StoreFolder(string path, long memoryBytes, Action<string> warn, StoreFolder? cacheOwner = null) : IDisposable
{
    private const long OfflineMemoryBytes = 64 << 20;

    private static readonly TimeSpan ReadersTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, RocksStore> _open = [];
    private readonly Lazy<BlockCache> _cache = cacheOwner?._cache ?? new(() => new BlockCache(memoryBytes / 2));
    private bool? _isReadOnly;

    public int MaxOpenFiles { get; init; } = Settings.StoreSettings.MostOpenFiles;

    /// <summary>Whether the stores keep their <see cref="RocksStore.Bytes"/>. Only a named space has a quota.</summary>
    public bool IsMeasured { get; init; }

    /// <summary>RocksDB cannot write where folders cannot be flushed. Stores then only read checkpoints into memory.</summary>
    public bool IsReadOnly => _isReadOnly ??= cacheOwner?.IsReadOnly ?? RefusesFolderFlush();

    /// <summary>The stores of <see cref="OpenLent"/> whose files still exist.</summary>
    public IReadOnlyList<RocksStore> Lent => [.. _open.Values.Where(store => store.IsLent)];

    public long FileBytes => _open.Values.Where(store => !store.IsLent)
        .Select(store => store.Database).Where(each => !each.IsClosed).Sum(each => each.Sum(RocksDatabase.FileBytes));

    /// <summary>Empties the folder of the node's stores. Returns null if the node does not use RocksDB.</summary>
    /// <param name="settings">Those of the node, or of a replica.</param>
    /// <param name="log">Told of problems.</param>
    /// <param name="ofNode">For a replica: the folder whose cache it shares.</param>
    public static StoreFolder? Of(NodeSettings settings, ILoggingAdapter log, StoreFolder? ofNode = null)
    {
        var (path, nativeBytes) = (Path.Combine(settings.DataDirectory, "store"), settings.Store.MemoryBytes - settings.Store.HeapBytes);
        var stores = new StoreFolder(path, nativeBytes, text => log.Warning("{0}", text), ofNode)
        {
            MaxOpenFiles = settings.Store.MaxOpenFiles,
            IsMeasured = ofNode is not null,
        };
        stores.Clear();
        if (settings.Store.IsOnDisk && !Rocks.IsAvailable && settings.Replica is null)
        {
            log.Warning("RocksDB's native library cannot be loaded, so this node's whole state must fit in memory.");
        }

        return settings.Store.IsOnDisk && Rocks.IsAvailable ? stores : null;
    }

    /// <summary>For a command that reads a state without a node; null without RocksDB.</summary>
    public static StoreFolder? TemporaryIn(string parent, Action<string> warn)
    {
        if (Rocks.LoadProblem is { } problem)
        {
            warn($"the whole state must fit in memory, because {problem}");
            return null;
        }

        return new(Path.Combine(parent, $"actorcluster-store-{Guid.NewGuid():N}"), OfflineMemoryBytes, warn);
    }

    /// <summary>Deletes what an earlier process has left.</summary>
    public void Clear() => Delete(path);

    /// <param name="fill">Puts a checkpoint's files into the new store's folder, and returns their size; null for an empty store.</param>
    public RocksStore Open(Func<string, long>? fill = null)
    {
        MakeRoomForFiles();
        return OpenInNewFolder(fill, IsReadOnly);
    }

    /// <summary>Opens a checkpoint to read its rows for another member. An overdue erasure may close it at any time.</summary>
    public RocksStore OpenLent(Func<string, long> fill)
    {
        MakeRoomForFiles();
        return OpenInNewFolder(fill, isReadOnly: true, isLent: true);
    }

    /// <summary>Closes the stores. A read or a compaction on another thread keeps its store open, so this waits for those.</summary>
    public void Dispose()
    {
        foreach (var store in _open.Values)
        {
            store.Dispose();
        }

        if (!SpinWait.SpinUntil(() => _open.IsEmpty, ReadersTimeout))
        {
            warn($"the store in {path} stays open until a long read has ended");
        }

        if (cacheOwner is null && _cache.IsValueCreated)
        {
            _cache.Value.Dispose();
        }

        Clear();
    }

    /// <summary>Opens an empty store, because the call by which RocksDB flushes a folder depends on the system.</summary>
    private bool RefusesFolderFlush()
    {
        try
        {
            OpenInNewFolder(fill: null, isReadOnly: false).Dispose();
            return false;
        }
        catch (IOException cause) when (IsUnsupportedFlush(cause.Message))
        {
            warn($"The file system of {path} cannot flush folders, so the memory engine is used, and the whole state must fit in memory. "
                + "Use a local disk for a large state.");
            return true;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // Another failure, such as a full disk, is reported when the real store opens.
            return false;
        }

        // RocksDB says "While fsync: a directory: Invalid argument".
        static bool IsUnsupportedFlush(string message) => DiskFlush.UnsupportedForFolder.Any(
            error => message.EndsWith($": a directory: {Marshal.GetPInvokeErrorMessage(error)}", StringComparison.Ordinal));
    }

    /// <summary>A store opens a quarter of its tables at once, and a few other files.</summary>
    private void MakeRoomForFiles() => ConnectionBudget.OfProcess.MakeRoom((MaxOpenFiles / 4) + 16);

    private RocksStore OpenInNewFolder(Func<string, long>? fill, bool isReadOnly, bool isLent = false)
    {
        OwnerOnly.CreateFolder(path);
        var folder = OwnerOnly.CreateFolder(Path.Combine(path, Path.GetRandomFileName()[..8])).FullName;
        try
        {
            var bytes = fill?.Invoke(folder) ?? 0;
            var database = new RocksDatabase(folder, memoryBytes, _cache.Value, MaxOpenFiles, isReadOnly) { Closed = () => Delete(folder) };
            var store = _open[folder] = new RocksStore(database) { OpenedBytes = bytes, IsLent = isLent, Warn = warn };
            if (IsMeasured)
            {
                store.BeginMeasuring();
            }

            return store;
        }
        catch
        {
            _open.GetValueOrDefault(folder)?.Dispose();
            Delete(folder);
            throw;
        }
    }

    private void Delete(string folder)
    {
        try
        {
            if (Directory.Exists(folder))
            {
                DiskNames.DeleteFolder(folder);
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            warn($"{folder} is no longer needed, but cannot be deleted: {cause.Message}");
        }

        _open.TryRemove(folder, out _);
    }
}
