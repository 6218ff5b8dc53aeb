using ActorCluster.Core.Storage;
using ActorCluster.Store;

namespace ActorCluster.Snapshots;

/// <summary>Links a store's files into the snapshots' folder, under the hashes of their contents, and opens a store from them.</summary>
internal static class CheckpointFiles
{
    /// <summary>Reads only the tables that are new since the last checkpoint. The snapshot's own file flushes their names.</summary>
    public static List<EventFile> Keep(this ISnapshotFolder folder, StoreCheckpoint checkpoint)
    {
        OwnerOnly.CreateFolder(folder.Path);
        var (store, present) = (checkpoint.Store, folder.Names().ToHashSet());
        List<EventFile> files = [];
        foreach (var (name, length) in checkpoint.Files)
        {
            var path = Path.Combine(store.Database.Folder, name);
            if (!StoreCheckpoint.IsTable(name))
            {
                files.Add(CopyManifest(folder, path, length));
                continue;
            }

            files.Add(new EventFile(folder, store.KnownFiles.GetValueOrDefault(name) ?? HashOf(path), length, name));
            if (!present.Contains(files[^1].Name))
            {
                HardLink.CreateOrCopy(path, Path.Combine(folder.Path, files[^1].Name));
            }
        }

        store.KnownFiles = HashesOf(files);
        return files;
    }

    /// <summary>Opens a store from a checkpoint's files, or an empty one if there are none.</summary>
    /// <exception cref="DamagedFileException">A file is damaged.</exception>
    public static IStore OpenStore(this ISnapshotFolder folder, params IReadOnlyList<EventFile> files)
    {
        if (folder.Stores is not { } stores)
        {
            return files.Count == 0 ? new MemoryStore() : throw new IOException(
                "it needs RocksDB, which this node does not use: all members need the same actorcluster.store.engine, "
                + "and only a backup converts a cluster to 'memory'");
        }

        if (stores.IsReadOnly && files.Count == 0)
        {
            return new MemoryStore();
        }

        var store = stores.Open(target => files.Sum(file => Place(folder, file, target)));
        store.KnownFiles = HashesOf(files);
        return store;
    }

    /// <inheritdoc cref="StoreFolder.OpenLent"/>
    public static RocksStore OpenLentStore(this ISnapshotFolder folder, IReadOnlyList<EventFile> files) =>
        folder.Stores!.OpenLent(target => files.Sum(file => Place(folder, file, target)));

    /// <summary>The files of a snapshot that belong to its store.</summary>
    public static EventFile[] Tables(this IEnumerable<EventFile> files) => [.. files.Where(file => file.StoreName is not null)];

    /// <summary>The files of a snapshot that hold events.</summary>
    public static EventFile[] Events(this IEnumerable<EventFile> files) => [.. files.Where(file => file.StoreName is null)];

    private static long Place(ISnapshotFolder folder, EventFile file, string target)
    {
        var (source, name) = (Path.Combine(folder.Path, file.Name), file.StoreName!);
        if (StoreCheckpoint.IsTable(name))
        {
            HardLink.CreateOrCopy(source, Path.Combine(target, name));
            return file.Length;
        }

        // RocksDB takes a damaged end of its manifest for a crash, and would open an older state.
        using var content = folder.Open(file.Name);
        File.Copy(file.Matches(content) ? source : throw new DamagedFileException(source, "is damaged"), Path.Combine(target, name));
        File.WriteAllText(Path.Combine(target, "CURRENT"), $"{name}\n");
        return file.Length;
    }

    private static EventFile CopyManifest(ISnapshotFolder folder, string path, long length)
    {
        using var source = OpenShared(path);
        using var copy = new EventFilePart(folder, "manifest");
        var bytes = new byte[length];
        source.ReadExactly(bytes);
        copy.Append(bytes);
        return copy.Complete(Path.GetFileName(path));
    }

    private static byte[] HashOf(string path)
    {
        using var content = OpenShared(path);
        using var hash = new ContentHash(isQuick: true);
        var buffer = new byte[64 << 10];
        while (content.Read(buffer) is > 0 and var count)
        {
            hash.Append(buffer.AsSpan(0, count));
        }

        return hash.Current();
    }

    private static FileStream OpenShared(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 64 << 10);

    private static Dictionary<string, byte[]> HashesOf(IEnumerable<EventFile> files) =>
        files.ToDictionary(file => file.StoreName!, file => file.Hash.ToArray());
}
