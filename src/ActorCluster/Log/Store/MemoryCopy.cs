using ActorCluster.Core.Storage;

namespace ActorCluster.Store;

/// <summary>Loads a checkpoint into the memory engine, for a node whose file system RocksDB can read but not write.</summary>
internal static class MemoryCopy
{
    /// <summary>The headers of a row's two arrays, its record and its node in the tree.</summary>
    private const int RowOverheadBytes = 128;

    /// <param name="source">The opened checkpoint.</param>
    /// <param name="maxBytes">How much of the heap the rows may take.</param>
    /// <exception cref="IOException">The rows are too large, or cannot be read.</exception>
    public static MemoryStore Of(RocksStore source, long maxBytes)
    {
        var copy = new MemoryStore();
        var bytes = 0L;

        // Table 0 belongs to the RocksStore itself.
        for (byte number = 1; number < byte.MaxValue; number++)
        {
            var table = new Table(number);
            using var rows = source.Scan(table, [], []);
            while (rows.MoveNext())
            {
                bytes += rows.Key.Length + rows.Value.Length + RowOverheadBytes;
                if (bytes > maxBytes)
                {
                    throw new IOException($"the state needs more than {maxBytes >> 20} MiB of memory, and RocksDB cannot run on a file "
                        + "system that cannot flush folders: move the data directory to a local disk");
                }

                copy.Put(table, rows.Key, rows.Value);
            }
        }

        return copy;
    }
}
