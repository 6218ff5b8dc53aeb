namespace ActorCluster.Settings;

/// <summary><c>actorcluster.store</c>.</summary>
/// <param name="IsOnDisk">Whether the node uses RocksDB, if its library loads.</param>
/// <param name="MemoryBytes">For the store's caches and write buffers.</param>
internal sealed record StoreSettings(bool IsOnDisk, long MemoryBytes)
{
    public const int MostOpenFiles = 256;

    private const long MinBytes = 16 << 20;

    /// <summary>For programs that make their settings themselves.</summary>
    public static StoreSettings InMemory { get; } = new(false, MinBytes);

    /// <summary>How many files RocksDB may keep open.</summary>
    public int MaxOpenFiles { get; init; } = MostOpenFiles;

    /// <summary>The part for recently used keys, in the heap. RocksDB gets the rest.</summary>
    public long HeapBytes => MemoryBytes / 4;

    public static StoreSettings Read(SettingsReader reader) => new(
        IsOnDisk: reader.OneOf("engine", "rocksdb", "memory") != "memory",
        reader.OptionalSize("memory-bytes", MinBytes) ?? Math.Clamp(HeapLimit.Bytes / 6, MinBytes, 256 << 20));
}
