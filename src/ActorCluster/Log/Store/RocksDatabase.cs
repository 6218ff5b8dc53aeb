using System.Globalization;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Storage;

namespace ActorCluster.Store;

/// <summary>
/// An open RocksDB. A row's key begins with its table's number. The values of keys, which are appended in revision order, have a column
/// family of their own: its files do not overlap, so compaction moves them without rewriting them.
/// </summary>
internal sealed unsafe class RocksDatabase : NativeHandle
{
    public const int StackKeyBytes = 256;
    public const int Others = 0;
    public const int Values = 1;
    public const string FileBytes = "rocksdb.live-sst-files-size";

    private const long SpareBytes = 1 << 20;

    /// <summary>Unless told to uncache, RocksDB keeps the blocks of deleted files, so even a small store would fill the cache.</summary>
    private const string Common = """
        create_if_missing=true; create_missing_column_families=true; max_file_opening_threads=1;
        skip_stats_update_on_db_open=true; avoid_flush_during_shutdown=true; allow_fallocate=false; bytes_per_sync=1M;
        info_log_level=WARN_LEVEL; max_log_file_size=256K; keep_log_file_num=2; stats_dump_period_sec=0; stats_persist_period_sec=0;
        max_manifest_file_size=64K; max_manifest_space_amp_pct=100; allow_concurrent_memtable_write=false;
        compression=kLZ4Compression; compaction_readahead_size=256K;
        memtable_max_range_deletions=1000; arena_block_size=256K; uncache_aggressiveness=1000;
        """;

    /// <summary>Checkpoints flush small files, and each merge of those rewrites the whole first level. So that level is small.</summary>
    private const string Scattered = """
        target_file_size_base=16M; max_bytes_for_level_base=8M;
        memtable_whole_key_filtering=true; memtable_prefix_bloom_size_ratio=0.03;
        block_based_table_factory={format_version=6; cache_index_and_filter_blocks=true; filter_policy=bloomfilter:10;
        index_type=kTwoLevelIndexSearch; partition_filters=true}
        """;

    /// <summary>
    /// Each flushed file moves down at once and stays. By default RocksDB rewrites files that wait at the top level, and rewrites those at
    /// the bottom after any snapshot, only to clear their sequence numbers.
    /// </summary>
    private const string Appended = """
        target_file_size_base=32M; max_bytes_for_level_base=64M;
        level0_file_num_compaction_trigger=1; bottommost_file_compaction_delay=315360000;
        block_based_table_factory={format_version=6; cache_index_and_filter_blocks=true; block_size=8K}
        """;

    /// <param name="folder">The database's files.</param>
    /// <param name="memoryBytes">At most half is for the two write buffers of each family.</param>
    /// <param name="blocks">The block cache.</param>
    /// <param name="maxOpenFiles">Further tables are opened for each read.</param>
    /// <param name="isReadOnly">RocksDB then flushes nothing.</param>
    public RocksDatabase(string folder, long memoryBytes, BlockCache blocks, int maxOpenFiles, bool isReadOnly)
    {
        Folder = folder;
        using var held = blocks.Hold();
        var cache = held.Pointer;
        var common = $"{Common} max_open_files={maxOpenFiles}; write_buffer_size={Math.Min(memoryBytes / 8, 16 << 20)};";
        var options = stackalloc[] { OptionsOf(common + Scattered, cache), OptionsOf(common + Appended, cache) };
        nint error = 0;
        fixed (byte* first = "default"u8, second = "values"u8)
        fixed (nint* families = Families)
        {
            var names = stackalloc byte*[] { first, second };
            handle = isReadOnly
                ? Rocks.OpenReadOnly(options[0], Rocks.Text(folder), Families.Length, names, options, families, refusesLog: 0, &error)
                : Rocks.Open(options[0], Rocks.Text(folder), Families.Length, names, options, families, &error);
        }

        Rocks.DestroyOptions(options[0]);
        Rocks.DestroyOptions(options[1]);
        Check(error);
    }

    public string Folder { get; }

    public nint[] Families { get; } = new nint[2];

    /// <summary>Runs after the last user has released the database.</summary>
    public Action? Closed { get; init; }

    /// <summary>Whether the store is disposed, which cancels its compactions.</summary>
    public bool IsClosing { get; private set; }

    /// <summary>Puts the table's number before a key, in the buffer if it fits.</summary>
    public static Span<byte> KeyOf(Table table, ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        var whole = key.Length < buffer.Length ? buffer[..(key.Length + 1)] : new byte[key.Length + 1];
        whole[0] = table.Number;
        key.CopyTo(whole[1..]);
        return whole;
    }

    public static byte[] EndOf(Table table, ReadOnlySpan<byte> to) =>
        to.IsEmpty ? [checked((byte)(table.Number + 1))] : [table.Number, .. to];

    public nint FamilyOf(Table table) => Families[table == KeyTables.Changes ? Values : Others];

    public byte[]? Get(nint options, Table table, ReadOnlySpan<byte> key)
    {
        using var database = Hold();
        nint error = 0, length, found;
        fixed (byte* whole = KeyOf(table, key, stackalloc byte[StackKeyBytes]))
        {
            found = Rocks.Get(database.Pointer, options, FamilyOf(table), whole, key.Length + 1, &error);
        }

        if (found == 0)
        {
            Check(error);
            return null;
        }

        var value = new ReadOnlySpan<byte>(Rocks.ValueOf(found, &length), (int)length).ToArray();
        Rocks.DestroyValue(found);
        return value;
    }

    /// <summary>Adds up one of RocksDB's numeric properties over the column families.</summary>
    public long Sum(string property) => Property(Others, property) + Property(Values, property);

    public long Property(int family, string name)
    {
        long value;
        return Rocks.Property(this, Families[family], Rocks.Text(name), &value) == 0 ? value : throw new ArgumentException(name);
    }

    /// <summary>What a family's files hold, by their own records: the uncompressed size of all rows, and the deletion marks.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public (long RowBytes, long Deletions) ContentOf(int family)
    {
        var text = Rocks.Take(Rocks.TextProperty(this, Families[family], Rocks.Text("rocksdb.aggregated-table-properties")))
            ?? throw new IOException($"the files of the store in {Folder} cannot be read");
        var values = text.Split("; ").Select(part => part.Split('=')).ToLookup(pair => pair[0], pair => pair[^1]);
        return (Number("raw key size") + Number("raw value size"), Number("# deletions") + Number("# range deletions"));

        long Number(string name) => long.Parse(values[name].First(), CultureInfo.InvariantCulture);
    }

    /// <summary>Whether the disk can take the write buffers and so many more bytes. A failed flush would stop all writes.</summary>
    public bool HasRoomFor(long bytes) =>
        DiskSpace.Of(Folder) is not { } disk || disk.FreeBytes >= bytes + Sum("rocksdb.cur-size-all-mem-tables") + SpareBytes;

    /// <summary>Cancels compactions, and closes the database when its last user has released it.</summary>
    public void BeginClose()
    {
        IsClosing = true;
        Rocks.StopManualCompactions(handle);
        Dispose();
    }

    /// <exception cref="IOException">The call has failed.</exception>
    public void Check(nint error)
    {
        if (error != 0)
        {
            throw FailureOf(Rocks.Take(error)!);
        }
    }

    public IOException FailureOf(string error) => error.StartsWith("Corruption", StringComparison.Ordinal) || error.Contains("No such file")
        ? new DamagedFileException(Folder, $"is damaged ({error})") { IsOfStore = true }
        : new IOException($"the store in {Folder} has failed: {error}");

    protected override bool ReleaseHandle()
    {
        Array.ForEach(Families, Rocks.DestroyFamily);
        Rocks.Close(handle);
        Closed?.Invoke();
        return true;
    }

    private nint OptionsOf(string text, nint cache)
    {
        var (options, tables) = (Rocks.CreateOptions(), Rocks.CreateTableOptions());
        Rocks.SetCache(tables, cache);
        Rocks.SetTableOptions(options, tables);
        Rocks.DestroyTableOptions(tables);
        nint error = 0;
        Rocks.ParseOptions(options, Rocks.Text(text.ReplaceLineEndings(" ")), options, &error);
        Check(error);
        Rocks.CompactOnDeletions(options, window: 16384, deletions: 12288);
        return options;
    }
}
