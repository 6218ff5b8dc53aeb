using System.Runtime.InteropServices;

namespace ActorCluster.Store;

/// <summary>
/// The parts of RocksDB's C API that the store uses. They are declared here because the package's wrapper generates code for the whole API
/// at every start. Three kinds of calls discard their status. <see cref="StoreCompaction"/> checks the result of a compaction. Adding to a
/// batch fails only from 4 GiB on, which no array reaches. After a failed close nothing is lost, because a store is never reopened.
/// </summary>
internal static unsafe class Rocks
{
    private const string Library = "rocksdb";

    public static bool IsAvailable => LoadProblem is null;

    /// <summary>Why the library cannot be loaded; null if it is.</summary>
    public static string? LoadProblem { get; } = Load();

    /// <summary>Whether the package has a library for this platform.</summary>
    public static bool IsIncluded => RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => OperatingSystem.IsLinux() || OperatingSystem.IsMacOS() || OperatingSystem.IsWindows(),
        Architecture.Arm64 => OperatingSystem.IsLinux() || OperatingSystem.IsMacOS(),
        _ => false,
    };

    /// <summary>Returns the text of a call's error and frees it; null if the call succeeded.</summary>
    public static string? Take(nint error)
    {
        var text = Marshal.PtrToStringUTF8(error);
        Free(error);
        return text;
    }

    public static byte[] Text(string text) => System.Text.Encoding.UTF8.GetBytes(text + '\0');

    [DllImport(Library, EntryPoint = "rocksdb_free")]
    public static extern void Free(nint memory);

    [DllImport(Library, EntryPoint = "rocksdb_options_create")]
    public static extern nint CreateOptions();

    [DllImport(Library, EntryPoint = "rocksdb_options_destroy")]
    public static extern void DestroyOptions(nint options);

    [DllImport(Library, EntryPoint = "rocksdb_get_options_from_string")]
    public static extern void ParseOptions(nint basis, byte[] text, nint result, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_cache_create_lru")]
    public static extern nint CreateCache(nuint bytes);

    [DllImport(Library, EntryPoint = "rocksdb_cache_destroy")]
    public static extern void DestroyCache(nint cache);

    [DllImport(Library, EntryPoint = "rocksdb_block_based_options_create")]
    public static extern nint CreateTableOptions();

    [DllImport(Library, EntryPoint = "rocksdb_block_based_options_destroy")]
    public static extern void DestroyTableOptions(nint options);

    [DllImport(Library, EntryPoint = "rocksdb_block_based_options_set_block_cache")]
    public static extern void SetCache(nint tableOptions, nint cache);

    [DllImport(Library, EntryPoint = "rocksdb_options_set_block_based_table_factory")]
    public static extern void SetTableOptions(nint options, nint tableOptions);

    [DllImport(Library, EntryPoint = "rocksdb_options_add_compact_on_deletion_collector_factory")]
    public static extern void CompactOnDeletions(nint options, nuint window, nuint deletions);

    [DllImport(Library, EntryPoint = "rocksdb_open_column_families")]
    public static extern nint Open(nint options, byte[] path, int count, byte** names, nint* familyOptions, nint* families, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_open_for_read_only_column_families")]
    public static extern nint OpenReadOnly(
        nint options, byte[] path, int count, byte** names, nint* familyOptions, nint* families, byte refusesLog, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_column_family_handle_destroy")]
    public static extern void DestroyFamily(nint family);

    [DllImport(Library, EntryPoint = "rocksdb_close")]
    public static extern void Close(nint database);

    [DllImport(Library, EntryPoint = "rocksdb_disable_manual_compaction")]
    public static extern void StopManualCompactions(nint database);

    [DllImport(Library, EntryPoint = "rocksdb_writeoptions_create")]
    public static extern nint CreateWriteOptions();

    [DllImport(Library, EntryPoint = "rocksdb_writeoptions_disable_WAL")]
    public static extern void DisableLog(nint options, int isDisabled);

    [DllImport(Library, EntryPoint = "rocksdb_writebatch_create")]
    public static extern nint CreateBatch();

    [DllImport(Library, EntryPoint = "rocksdb_writebatch_destroy")]
    public static extern void DestroyBatch(nint batch);

    [DllImport(Library, EntryPoint = "rocksdb_writebatch_clear")]
    public static extern void ClearBatch(nint batch);

    [DllImport(Library, EntryPoint = "rocksdb_writebatch_put_cf")]
    public static extern void Put(nint batch, nint family, byte* key, nint keyLength, byte* value, nint valueLength);

    [DllImport(Library, EntryPoint = "rocksdb_writebatch_delete_cf")]
    public static extern void Delete(nint batch, nint family, byte* key, nint keyLength);

    [DllImport(Library, EntryPoint = "rocksdb_writebatch_delete_range_cf")]
    public static extern void DeleteRange(nint batch, nint family, byte[] from, nint fromLength, byte[] to, nint toLength);

    [DllImport(Library, EntryPoint = "rocksdb_write")]
    public static extern void Write(RocksDatabase database, nint options, nint batch, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_delete_cf")]
    public static extern void DeleteNow(RocksDatabase database, nint options, nint family, byte[] key, nint keyLength, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_readoptions_create")]
    public static extern nint CreateReadOptions();

    [DllImport(Library, EntryPoint = "rocksdb_readoptions_destroy")]
    public static extern void DestroyReadOptions(nint options);

    [DllImport(Library, EntryPoint = "rocksdb_readoptions_set_snapshot")]
    public static extern void SetSnapshot(nint options, nint snapshot);

    [DllImport(Library, EntryPoint = "rocksdb_readoptions_set_iterate_lower_bound")]
    public static extern void SetLowerBound(nint options, byte* key, nint length);

    [DllImport(Library, EntryPoint = "rocksdb_readoptions_set_iterate_upper_bound")]
    public static extern void SetUpperBound(nint options, byte* key, nint length);

    [DllImport(Library, EntryPoint = "rocksdb_create_snapshot")]
    public static extern nint CreateSnapshot(RocksDatabase database);

    [DllImport(Library, EntryPoint = "rocksdb_release_snapshot")]
    public static extern void ReleaseSnapshot(nint database, nint snapshot);

    [DllImport(Library, EntryPoint = "rocksdb_get_pinned_cf")]
    public static extern nint Get(nint database, nint options, nint family, byte* key, nint keyLength, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_pinnableslice_value")]
    public static extern byte* ValueOf(nint pinned, nint* length);

    [DllImport(Library, EntryPoint = "rocksdb_pinnableslice_destroy")]
    public static extern void DestroyValue(nint pinned);

    [DllImport(Library, EntryPoint = "rocksdb_create_iterator_cf")]
    public static extern nint CreateIterator(nint database, nint options, nint family);

    [DllImport(Library, EntryPoint = "rocksdb_iter_destroy")]
    public static extern void DestroyIterator(nint iterator);

    [DllImport(Library, EntryPoint = "rocksdb_iter_seek_to_first")]
    public static extern void SeekFirst(nint iterator);

    [DllImport(Library, EntryPoint = "rocksdb_iter_seek_to_last")]
    public static extern void SeekLast(nint iterator);

    [DllImport(Library, EntryPoint = "rocksdb_iter_next")]
    public static extern void Next(nint iterator);

    [DllImport(Library, EntryPoint = "rocksdb_iter_prev")]
    public static extern void Previous(nint iterator);

    [DllImport(Library, EntryPoint = "rocksdb_iter_valid")]
    public static extern byte IsValid(nint iterator);

    [DllImport(Library, EntryPoint = "rocksdb_iter_key")]
    public static extern byte* Key(nint iterator, nint* length);

    [DllImport(Library, EntryPoint = "rocksdb_iter_value")]
    public static extern byte* Value(nint iterator, nint* length);

    [DllImport(Library, EntryPoint = "rocksdb_iter_get_error")]
    public static extern void ErrorOf(nint iterator, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_property_value_cf")]
    public static extern nint TextProperty(RocksDatabase database, nint family, byte[] name);

    [DllImport(Library, EntryPoint = "rocksdb_property_int_cf")]
    public static extern int Property(RocksDatabase database, nint family, byte[] name, long* value);

    [DllImport(Library, EntryPoint = "rocksdb_flushoptions_create")]
    public static extern nint CreateFlushOptions();

    [DllImport(Library, EntryPoint = "rocksdb_flush_cf")]
    public static extern void Flush(RocksDatabase database, nint options, nint family, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_compactoptions_create")]
    public static extern nint CreateCompactOptions();

    [DllImport(Library, EntryPoint = "rocksdb_compactoptions_destroy")]
    public static extern void DestroyCompactOptions(nint options);

    [DllImport(Library, EntryPoint = "rocksdb_compactoptions_set_bottommost_level_compaction")]
    public static extern void SetLastLevel(nint options, byte mode);

    [DllImport(Library, EntryPoint = "rocksdb_compact_range_cf_opt")]
    public static extern void Compact(nint database, nint family, nint options, byte* from, nint fromLength, byte* to, nint toLength);

    [DllImport(Library, EntryPoint = "rocksdb_disable_file_deletions")]
    public static extern void KeepFiles(RocksDatabase database, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_enable_file_deletions")]
    public static extern void ReleaseFiles(nint database, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_options_create")]
    public static extern nint CreateListOptions();

    [DllImport(Library, EntryPoint = "rocksdb_get_livefiles_storage_info")]
    public static extern nint FlushAndListFiles(RocksDatabase database, nint options, nint* error);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_count")]
    public static extern int FileCount(nint files);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_relative_filename")]
    public static extern nint FileName(nint files, nint index);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_size")]
    public static extern long FileSize(nint files, nint index);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_destroy")]
    public static extern void DestroyFileList(nint files);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles")]
    public static extern nint LiveFiles(RocksDatabase database);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_count")]
    public static extern int LiveFileCount(nint files);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_name")]
    public static extern nint LiveFileName(nint files, int index);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_column_family_name")]
    public static extern nint LiveFileFamily(nint files, int index);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_size")]
    public static extern long LiveFileSize(nint files, int index);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_smallestkey")]
    public static extern byte* SmallestKey(nint files, int index, nint* length);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_largestkey")]
    public static extern byte* LargestKey(nint files, int index, nint* length);

    [DllImport(Library, EntryPoint = "rocksdb_livefiles_destroy")]
    public static extern void DestroyLiveFiles(nint files);

    private static string? Load()
    {
        var isMusl = RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal);
        var file = isMusl ? $"{Library}-musl" : Library;
        var otherFile = isMusl ? Library : $"{Library}-musl";
        var assembly = typeof(Rocks).Assembly;
        nint library;
        try
        {
            library = NativeLibrary.Load(file, assembly, null);
        }
        catch (Exception cause) when (NativeLibraries.IsLoadFailure(cause))
        {
            if (!NativeLibrary.TryLoad(otherFile, assembly, null, out library))
            {
                return NativeLibraries.Explain(file, cause);
            }
        }

        NativeLibrary.SetDllImportResolver(assembly, (name, _, _) => name == Library ? library : 0);
        return null;
    }
}
