using System.Runtime.InteropServices;
using ActorCluster.Core.Storage;

namespace ActorCluster.Store;

/// <summary>
/// The store on disk. It has no write-ahead log and is never reopened: after a crash, a node opens its last checkpoint and replays the
/// journal. Writes wait in a <see cref="RowBuffer"/> until it is full, or until a scan, a snapshot or a checkpoint needs them.
/// </summary>
internal sealed unsafe class RocksStore(RocksDatabase database) : IStore, IDisposable
{
    private const int FullDiskRetries = 120;

    private static readonly TimeSpan FullDiskPause = TimeSpan.FromMilliseconds(250);
    private static readonly Table Own = new(0);
    private static readonly nint ReadOptions = Rocks.CreateReadOptions();

    private readonly RowBuffer _buffer = new();
    private nint _batch = Rocks.CreateBatch();
    private long _appliedIndex;
    private bool _isMeasured;

    public static nint WriteOptions { get; } = WithoutLog();

    public RocksDatabase Database => database;

    /// <summary>The content hashes of the table files that a checkpoint has had, by their names in the store.</summary>
    public Dictionary<string, byte[]> KnownFiles { get; set; } = [];

    /// <summary>The size of the checkpoint that this store was opened from; 0 if it began empty.</summary>
    public long OpenedBytes { get; init; }

    /// <summary>Whether this is a checkpoint that is read for another member.</summary>
    public bool IsLent { get; init; }

    /// <summary>Told when a write begins to wait for room on the disk.</summary>
    public Action<string>? Warn { get; init; }

    /// <summary>How many deletions have reached RocksDB since the store was opened.</summary>
    public long Deletions { get; private set; }

    public long Bytes { get; private set; }

    public long? StoredIndex => Get(Own, []) is { } row ? MemoryMarshal.Read<long>(row) : null;

    private nint Batch => _batch != 0 ? _batch : throw new ObjectDisposedException(nameof(RocksStore));

    private RowBuffer Buffer => _batch != 0 ? _buffer : throw new ObjectDisposedException(nameof(RocksStore));

    /// <summary>
    /// Keeps <see cref="Bytes"/> from now on, which costs each write a read. Call it before the first write. A checkpoint records the size
    /// after its index; one of release 0.6 does not, so its rows are read once.
    /// </summary>
    public void BeginMeasuring()
    {
        _isMeasured = true;
        Bytes = Get(Own, []) is { Length: > sizeof(long) } row
            ? MemoryMarshal.Read<long>(row.AsSpan(sizeof(long)))
            : Enumerable.Range(1, byte.MaxValue - 1).Sum(number => RowSizes.Measure(this, new((byte)number), [], []));
    }

    /// <summary>Remembers a missing row, because each check of a new stream or workflow asks for it again before it is written.</summary>
    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        if (Buffer.TryGet(table, key, out var value))
        {
            return value;
        }

        value = database.Get(ReadOptions, table, key);
        if (value is null && !_buffer.IsFull)
        {
            _buffer.Set(table, key, value: null, isNew: true);
        }

        return value;
    }

    public IStoreCursor Scan(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isDescending = false)
    {
        WritePending(table);
        return new RocksCursor(database, null, table, from, to, isDescending);
    }

    public void Put(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Set(table, key, value.ToArray());

    public void Share(Table table, ReadOnlySpan<byte> key, byte[] value) => Set(table, key, value);

    public void Insert(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Set(table, key, value.ToArray(), isNew: true);

    public void Delete(Table table, ReadOnlySpan<byte> key) => Set(table, key, null);

    public void DeleteRange(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        if (to.IsEmpty || from.SequenceCompareTo(to) < 0)
        {
            WritePending(table);
            Bytes -= _isMeasured ? RowSizes.Measure(this, table, from, to) : 0;
            var end = RocksDatabase.EndOf(table, to);
            Rocks.DeleteRange(Batch, database.FamilyOf(table), [table.Number, .. from], from.Length + 1, end, end.Length);
            WriteBatch();
            Deletions++;
        }
    }

    public void Commit(long appliedIndex) => _appliedIndex = appliedIndex;

    public IStoreSnapshot Snapshot()
    {
        WritePending();
        return new RocksSnapshot(database);
    }

    /// <summary>Empties the buffer. Until then, RocksDB cannot free the space of the rows that it replaces.</summary>
    public void WritePending()
    {
        foreach (var table in _buffer.Tables)
        {
            WritePending(table);
        }
    }

    /// <summary>Flushes all rows and the applied index to files. Call it right after a commit.</summary>
    /// <exception cref="IOException">The disk has failed or is too full.</exception>
    public StoreCheckpoint Checkpoint()
    {
        long[] numbers = _isMeasured ? [_appliedIndex, Bytes] : [_appliedIndex];
        Put(Own, [], MemoryMarshal.AsBytes(numbers.AsSpan()));
        WritePending();
        return new StoreCheckpoint(this);
    }

    /// <summary>The database closes when its last snapshot or cursor does.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _batch, 0) is not 0 and var batch)
        {
            Rocks.DestroyBatch(batch);
            database.BeginClose();
        }
    }

    private static nint WithoutLog()
    {
        var options = Rocks.CreateWriteOptions();
        Rocks.DisableLog(options, 1);
        return options;
    }

    private void Set(Table table, ReadOnlySpan<byte> key, byte[]? value, bool isNew = false)
    {
        if (_isMeasured && RowSizes.Counts(table))
        {
            Bytes += RowSizes.Of(table, key, value) - RowSizes.Of(table, key, isNew ? null : Get(table, key));
        }

        Buffer.Set(table, key, value, isNew);
        if (_buffer.IsFull)
        {
            WritePending();
        }
    }

    private void WritePending(Table table)
    {
        if (!_buffer.Has(table))
        {
            return;
        }

        // A store that is read-only, or whose disk is full, refuses even an empty batch.
        var rows = _buffer.InOrder(table);
        if (rows.Count == 0)
        {
            _buffer.Clear(table);
            return;
        }

        var (batch, family, deletions) = (Batch, database.FamilyOf(table), 0);
        Span<byte> room = stackalloc byte[RocksDatabase.StackKeyBytes];
        foreach (var (key, value) in rows)
        {
            fixed (byte* whole = RocksDatabase.KeyOf(table, key, room), content = value)
            {
                if (value is null)
                {
                    Rocks.Delete(batch, family, whole, key.Length + 1);
                    deletions++;
                }
                else
                {
                    Rocks.Put(batch, family, whole, key.Length + 1, content, value.Length);
                }
            }
        }

        WriteBatch();
        _buffer.Clear(table);
        Deletions += deletions;
    }

    /// <summary>After a flush has met a full disk, RocksDB refuses writes until it sees free space.</summary>
    private void WriteBatch()
    {
        try
        {
            for (var attempt = 0; ; attempt++)
            {
                nint error = 0;
                Rocks.Write(database, WriteOptions, Batch, &error);
                if (Rocks.Take(error) is not { } failure)
                {
                    return;
                }

                var isTransient = failure.Contains("No space left") && attempt < FullDiskRetries;
                if (!isTransient)
                {
                    throw database.FailureOf(failure);
                }

                // The wait is long, and a node that is still loading its state has no other way to name the cause.
                if (attempt == 0)
                {
                    Warn?.Invoke($"the store waits for room on the disk: {failure}");
                }

                Thread.Sleep(FullDiskPause);
            }
        }
        finally
        {
            Rocks.ClearBatch(Batch);
        }
    }
}
