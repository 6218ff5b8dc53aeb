using System.Runtime.InteropServices;
using ActorCluster.Core.Storage;

namespace ActorCluster.Store;

/// <summary>
/// Rewrites a store's files without the deleted rows, and waits for that. Any thread may call it. RocksDB's C API discards the status of a
/// compaction, so success means that no background job has failed and that the store no longer uses the old files.
/// </summary>
internal static unsafe class StoreCompaction
{
    private const string Failures = "rocksdb.background-errors";

    /// <summary>Compacts a column family.</summary>
    /// <exception cref="IOException">The compaction has failed.</exception>
    public static void Compact(this RocksDatabase database, int family)
    {
        using var use = database.Hold();
        Replace(database, family, [], [], FilesOf(database, family, [], []));
    }

    /// <summary>Compacts the tables from one through another. The first must have no row with an empty key.</summary>
    /// <returns>The paths of the replaced files. RocksDB deletes them once no cursor or checkpoint uses them.</returns>
    /// <exception cref="IOException">The compaction has failed, or the disk has no room for it.</exception>
    public static IReadOnlyList<string> Compact(this RocksDatabase database, Table first, Table last)
    {
        using var use = database.Hold();
        byte[] from = [first.Number];
        var to = RocksDatabase.EndOf(last, []);
        var old = FilesOf(database, RocksDatabase.Others, from, to);

        // A compaction that fills the disk would also fail the journal's writes.
        if (!database.HasRoomFor(old.Values.Sum()))
        {
            throw new IOException($"the disk is too full to rewrite {(old.Values.Sum() >> 20) + 1} MiB of the store");
        }

        // RocksDB begins at the first level with a key in the range. This deletion makes that the top level, so no file is left out.
        nint error = 0;
        Rocks.DeleteNow(database, RocksStore.WriteOptions, database.Families[RocksDatabase.Others], from, from.Length, &error);
        database.Check(error);
        Replace(database, RocksDatabase.Others, from, to, old);
        return [.. old.Keys];
    }

    private static void Replace(RocksDatabase database, int family, byte[] from, byte[] to, Dictionary<string, long> old)
    {
        const byte alsoLastLevel = 3;
        var failures = database.Property(RocksDatabase.Others, Failures);
        var options = Rocks.CreateCompactOptions();
        Rocks.SetLastLevel(options, alsoLastLevel);
        fixed (byte* begin = from, end = to)
        {
            Rocks.Compact(database.DangerousGetHandle(), database.Families[family], options, begin, from.Length, end, to.Length);
        }

        Rocks.DestroyCompactOptions(options);
        ObjectDisposedException.ThrowIf(database.IsClosing, database);
        if (database.Property(RocksDatabase.Others, Failures) > failures || FilesOf(database, family, from, to).Keys.Any(old.ContainsKey))
        {
            throw new IOException($"the store cannot be compacted; {Path.Combine(database.Folder, "LOG")} says why");
        }
    }

    /// <summary>The sizes of the files in use that overlap a range, by their paths. An empty <paramref name="to"/> is no bound.</summary>
    private static Dictionary<string, long> FilesOf(RocksDatabase database, int family, byte[] from, byte[] to)
    {
        Dictionary<string, long> found = [];
        var familyName = family == RocksDatabase.Others ? "default" : "values";
        var files = Rocks.LiveFiles(database);
        for (var i = 0; i < Rocks.LiveFileCount(files); i++)
        {
            nint length;
            var smallest = new ReadOnlySpan<byte>(Rocks.SmallestKey(files, i, &length), (int)length);
            var largest = new ReadOnlySpan<byte>(Rocks.LargestKey(files, i, &length), (int)length);
            var overlaps = largest.SequenceCompareTo(from) > 0 && (to.Length == 0 || smallest.SequenceCompareTo(to) < 0);
            if (overlaps && Marshal.PtrToStringUTF8(Rocks.LiveFileFamily(files, i)) == familyName)
            {
                var name = Path.GetFileName(Marshal.PtrToStringUTF8(Rocks.LiveFileName(files, i))!);
                found[Path.Combine(database.Folder, name)] = Rocks.LiveFileSize(files, i);
            }
        }

        Rocks.DestroyLiveFiles(files);
        return found;
    }
}
