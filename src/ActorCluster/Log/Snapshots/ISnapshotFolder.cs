using ActorCluster.Store;

namespace ActorCluster.Snapshots;

/// <summary>A folder of files, as little of it as snapshots need. Every method blocks, and throws <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/> where the disk fails.</summary>
internal interface ISnapshotFolder
{
    /// <summary>Where it is, for messages.</summary>
    string Path { get; }

    /// <summary>Opens the stores of loaded states; null without RocksDB.</summary>
    StoreFolder? Stores => null;

    /// <summary>Whether loaded states keep their rows in the heap.</summary>
    bool LoadsToHeap => Stores is null or { IsReadOnly: true };

    /// <summary>The segments of the replica's journal; null if it has none.</summary>
    IEntryFiles? Entries { get; set; }

    /// <summary>The folder of another replica on the same disk.</summary>
    ISnapshotFolder Beside(string path, StoreFolder? stores) => new DiskFolder(path) { Stores = stores };

    /// <summary>The files in it; empty where the folder is not there yet.</summary>
    IReadOnlyList<string> Names();

    /// <summary>Opens a file for reading. It can be read until it is closed, even if it is replaced or deleted meanwhile.</summary>
    Stream Open(string name);

    /// <summary>Makes a file, or empties one.</summary>
    Stream Create(string name);

    /// <summary>What was written so far is on the disk when this returns.</summary>
    void Flush(Stream file);

    /// <summary>Gives a file, flushed and closed, another name in one step, in the place of what had it. The new name is on the disk when this returns.</summary>
    void Rename(string from, string to);

    /// <summary>Gives a segment a second name, which is new here. The name is on the disk when this returns.</summary>
    void Link(SealedSegment segment, string name);

    /// <summary>Deletes a file, if it is there.</summary>
    void Delete(string name);

    /// <summary>Deletes files. If another program holds one, the others are deleted before the failure is thrown.</summary>
    void DeleteAll(IEnumerable<string> names)
    {
        Exception? held = null;
        foreach (var name in names)
        {
            try
            {
                Delete(name);
            }
            catch (Exception cause) when (DiskNames.IsInUse(cause))
            {
                held ??= cause;
            }
        }

        if (held is not null)
        {
            throw new IOException(held.Message, held);
        }
    }
}
