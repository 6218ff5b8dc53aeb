using System.Runtime.InteropServices;

namespace ActorCluster.Store;

/// <summary>The files that hold a store's rows at one entry. The store deletes none of its files until this is disposed.</summary>
internal sealed unsafe class StoreCheckpoint : IDisposable
{
    public const string ManifestPrefix = "MANIFEST-";

    private static readonly nint ListOptions = Rocks.CreateListOptions();

    public StoreCheckpoint(RocksStore store)
    {
        Store = store;
        var database = store.Database;

        // A failed flush would stop all writes, whereas a missed snapshot only keeps the journal longer.
        if (!database.HasRoomFor(0))
        {
            throw new IOException("the disk is too full for a checkpoint");
        }

        nint error = 0;
        Rocks.KeepFiles(database, &error);
        database.Check(error);
        var list = Rocks.FlushAndListFiles(database, ListOptions, &error);
        if (error != 0)
        {
            Dispose();
            database.Check(error);
        }

        Files =
        [
            .. Enumerable.Range(0, Rocks.FileCount(list))
                .Select(i => (Name: Marshal.PtrToStringUTF8(Rocks.FileName(list, i))!, Rocks.FileSize(list, i)))
                .Where(file => IsTable(file.Name) || file.Name.StartsWith(ManifestPrefix, StringComparison.Ordinal)),
        ];
        Rocks.DestroyFileList(list);
    }

    public RocksStore Store { get; }

    /// <summary>Tables never change. The manifest keeps growing, and counts only up to this length.</summary>
    public IReadOnlyList<(string Name, long Length)> Files { get; }

    public static bool IsTable(string name) => name.EndsWith(".sst", StringComparison.Ordinal);

    public void Dispose()
    {
        try
        {
            using var database = Store.Database.Hold();
            nint error = 0;
            Rocks.ReleaseFiles(database.Pointer, &error);
            Store.Database.Check(error);
        }
        catch (ObjectDisposedException closed)
        {
            throw new IOException("the store was closed during its checkpoint", closed);
        }
    }
}
