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

    private static readonly nint FlushOptions = Rocks.CreateFlushOptions();

    /// <summary>No row's key goes on with these bytes: they are no text, and longer than a tag with a number.</summary>
    private static ReadOnlySpan<byte> UnusedSuffix => [0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff];

    /// <summary>Compacts a column family.</summary>
    /// <exception cref="IOException">The compaction has failed.</exception>
    public static void Compact(this RocksDatabase database, int family)
    {
        using var use = database.Hold();
        Replace(database, family, [], [], FilesOf(database, family, [], []));
    }

    /// <summary>Rewrites the files that can have rows of some ranges.</summary>
    /// <returns>The paths of the replaced files. RocksDB deletes them once no cursor or checkpoint uses them.</returns>
    /// <exception cref="IOException">The compaction has failed, or the disk has no room for it.</exception>
    public static IReadOnlyList<string> Compact(this RocksDatabase database, IEnumerable<RowRange> ranges)
    {
        using var use = database.Hold();
        List<string> replaced = [];
        foreach (var (from, to) in Joined(ranges, FilesOf(database, RocksDatabase.Others)))
        {
            var old = FilesOf(database, RocksDatabase.Others, from, to);

            // A compaction that fills the disk would also fail the journal's writes.
            if (!database.HasRoomFor(old.Values.Sum()))
            {
                throw new IOException($"the disk is too full to rewrite {(old.Values.Sum() >> 20) + 1} MiB of the store");
            }

            // A lone file would move down whole, and take all files that it spans along. Two are merged and cut into narrow ones.
            nint error = 0;
            Rocks.Flush(database, FlushOptions, database.Families[RocksDatabase.Others], &error);
            database.Check(error);

            // RocksDB begins at the first level with a key in the range. This deletion makes that the top level, so no file is left out.
            byte[] unused = [.. from, .. UnusedSuffix];
            Rocks.DeleteNow(database, RocksStore.WriteOptions, database.Families[RocksDatabase.Others], unused, unused.Length, &error);
            database.Check(error);
            Replace(database, RocksDatabase.Others, from, to, old);
            replaced.AddRange(old.Keys);
        }

        return replaced;
    }

    /// <summary>Each compaction rewrites whole files, so two ranges become one unless the files between them cost more.</summary>
    private static List<(byte[] From, byte[] To)> Joined(IEnumerable<RowRange> ranges, List<StoreFile> files)
    {
        var order = Comparer<byte[]>.Create((one, other) => one.AsSpan().SequenceCompareTo(other));
        var keys = ranges.Select(each => (From: (byte[])[each.Table.Number, .. each.From], To: RocksDatabase.EndOf(each.Table, each.To)));
        List<(byte[] From, byte[] To)> joined = [];
        foreach (var next in keys.OrderBy(each => each.From, order))
        {
            if (joined is [.., var last] && BytesOf(last.From, next.To) <= BytesOf(last.From, last.To) + BytesOf(next.From, next.To))
            {
                joined[^1] = (last.From, order.Compare(last.To, next.To) > 0 ? last.To : next.To);
            }
            else
            {
                joined.Add(next);
            }
        }

        return joined;

        long BytesOf(byte[] from, byte[] to) => files.Where(file => file.Overlaps(from, to)).Sum(file => file.Bytes);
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
    private static Dictionary<string, long> FilesOf(RocksDatabase database, int family, byte[] from, byte[] to) =>
        FilesOf(database, family).Where(file => file.Overlaps(from, to)).ToDictionary(file => file.Path, file => file.Bytes);

    private static List<StoreFile> FilesOf(RocksDatabase database, int family)
    {
        List<StoreFile> found = [];
        var familyName = family == RocksDatabase.Others ? "default" : "values";
        var files = Rocks.LiveFiles(database);
        for (var i = 0; i < Rocks.LiveFileCount(files); i++)
        {
            nint length;
            var smallest = new ReadOnlySpan<byte>(Rocks.SmallestKey(files, i, &length), (int)length).ToArray();
            var largest = new ReadOnlySpan<byte>(Rocks.LargestKey(files, i, &length), (int)length).ToArray();
            if (Marshal.PtrToStringUTF8(Rocks.LiveFileFamily(files, i)) == familyName)
            {
                var name = Path.GetFileName(Marshal.PtrToStringUTF8(Rocks.LiveFileName(files, i))!);
                found.Add(new(Path.Combine(database.Folder, name), Rocks.LiveFileSize(files, i), smallest, largest));
            }
        }

        Rocks.DestroyLiveFiles(files);
        return found;
    }

    private sealed record StoreFile(string Path, long Bytes, byte[] Smallest, byte[] Largest)
    {
        public bool Overlaps(byte[] from, byte[] to) =>
            Largest.AsSpan().SequenceCompareTo(from) >= 0 && (to.Length == 0 || Smallest.AsSpan().SequenceCompareTo(to) < 0);
    }
}
