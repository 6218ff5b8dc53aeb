namespace ActorCluster.Core.Storage;

/// <summary>Tables of rows, each ordered by the bytes of its keys.</summary>
internal interface IStoreReader
{
    /// <summary>Returns null if the row does not exist. The caller may keep the array, but must not change it.</summary>
    byte[]? Get(Table table, ReadOnlySpan<byte> key);

    /// <summary>Reads the rows as they are at this call. Later writes do not affect the cursor.</summary>
    /// <param name="table">The table.</param>
    /// <param name="from">The lowest key, inclusive.</param>
    /// <param name="to">The highest key, exclusive; empty for the end of the table.</param>
    /// <param name="isDescending">Whether to begin at the highest key.</param>
    IStoreCursor Scan(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isDescending = false);
}

/// <summary>
/// The store under all modules. Only the applying thread uses it, and reads see all earlier writes. There is no rollback: rules check
/// first, and then write. Keys and values are copied.
/// </summary>
internal interface IStore : IStoreReader
{
    /// <summary>The sum of the rows' <see cref="RowSizes"/>; 0 if this store does not measure them. Any thread may read it.</summary>
    long Bytes { get; }

    void Put(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>As <see cref="Put"/>, but the store may keep the array, so the caller must not change it.</summary>
    void Share(Table table, ReadOnlySpan<byte> key, byte[] value);

    /// <summary>As <see cref="Put"/>, for a key that must not have a row. If the row is deleted soon, it never reaches the disk.</summary>
    void Insert(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    void Delete(Table table, ReadOnlySpan<byte> key);

    /// <summary>Deletes what <see cref="IStoreReader.Scan"/> would read. Meant for large ranges: each call slows later reads.</summary>
    void DeleteRange(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to);

    /// <summary>Ends a batch of entries. After a crash, a store holds whole batches only, and the journal supplies the rest.</summary>
    void Commit(long appliedIndex);

    /// <summary>Freezes the rows as they are at this call, without copying them.</summary>
    IStoreSnapshot Snapshot();
}

/// <summary>Rows that no longer change. Any number of threads may read them. The store keeps replaced rows until disposal.</summary>
internal interface IStoreSnapshot : IStoreReader, IDisposable;

/// <summary>A position in a scan. Its key and value are valid until it moves.</summary>
internal interface IStoreCursor : IDisposable
{
    ReadOnlySpan<byte> Key { get; }

    ReadOnlySpan<byte> Value { get; }

    /// <summary>Moves to the first or next row; false at the end.</summary>
    bool MoveNext();
}
