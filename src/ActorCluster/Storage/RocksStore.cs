using System.Runtime.InteropServices;
using ActorCluster.Core.Storage;

namespace ActorCluster.Storage;

/// <summary>
/// The store on disk. It has no write-ahead log and is never reopened: after a crash, a node opens its last checkpoint and replays the
/// journal. Writes collect in a native batch until it is full or a read needs one of them: RocksDB inserts many rows at once much faster
/// than a few at each commit.
/// </summary>
internal sealed unsafe class RocksStore(RocksDatabase database) : IStore, IDisposable
{
    private const int MaxBatchBytes = 1 << 20;
    private const int FullDiskRetries = 120;

    private static readonly TimeSpan FullDiskPause = TimeSpan.FromMilliseconds(250);
    private static readonly Table Own = new(0);
    private static readonly nint ReadOptions = Rocks.CreateReadOptions();
    private static readonly nint WriteOptions = WithoutLog();

    private readonly HashSet<int> _pendingKeyHashes = [];
    private nint _batch = Rocks.CreateBatch();
    private int _pendingBytes;
    private long _appliedIndex;
    private long _writtenDeletions;

    public RocksDatabase Database => database;

    /// <summary>The content hashes of the table files that a checkpoint has had, by their names in the store.</summary>
    public Dictionary<string, byte[]> KnownFiles { get; set; } = [];

    /// <summary>The size of the checkpoint that this store was opened from; 0 if it began empty.</summary>
    public long OpenedBytes { get; init; }

    /// <summary>How many deletions there were since the store was opened.</summary>
    public long Deletions { get; private set; }

    public long? StoredIndex => Get(Own, []) is { } row ? MemoryMarshal.Read<long>(row) : null;

    private nint Batch => _batch != 0 ? _batch : throw new ObjectDisposedException(nameof(RocksStore));

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        if (_pendingKeyHashes.Contains(HashOf(table, key)))
        {
            WritePending();
        }

        return database.Get(ReadOptions, table, key);
    }

    public IStoreCursor Scan(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isDescending = false)
    {
        WritePending();
        return new RocksCursor(database, null, table, from, to, isDescending);
    }

    public void Put(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        fixed (byte* whole = RocksDatabase.KeyOf(table, key, stackalloc byte[RocksDatabase.StackKeyBytes]), content = value)
        {
            Rocks.Put(Batch, database.FamilyOf(table), whole, key.Length + 1, content, value.Length);
        }

        Added(table, key, value.Length);
    }

    public void Delete(Table table, ReadOnlySpan<byte> key)
    {
        fixed (byte* whole = RocksDatabase.KeyOf(table, key, stackalloc byte[RocksDatabase.StackKeyBytes]))
        {
            Rocks.Delete(Batch, database.FamilyOf(table), whole, key.Length + 1);
        }

        Deletions++;
        Added(table, key, 0);
    }

    public void DeleteRange(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        if (to.IsEmpty || from.SequenceCompareTo(to) < 0)
        {
            var end = RocksDatabase.EndOf(table, to);
            Rocks.DeleteRange(Batch, database.FamilyOf(table), [table.Number, .. from], from.Length + 1, end, end.Length);
            Deletions++;
            Added(table, from, 0);
            WritePending();
        }
    }

    public void Commit(long appliedIndex)
    {
        _appliedIndex = appliedIndex;

        // On an idle node, a pending deletion would keep its row's space.
        if (Deletions > _writtenDeletions)
        {
            WritePending();
        }
    }

    public IStoreSnapshot Snapshot()
    {
        WritePending();
        return new RocksSnapshot(database);
    }

    /// <summary>Flushes all rows and the applied index to files. Call it right after a commit.</summary>
    /// <exception cref="IOException">The disk has failed or is too full.</exception>
    public StoreCheckpoint Checkpoint()
    {
        Put(Own, [], BitConverter.GetBytes(_appliedIndex));
        WritePending();
        return new StoreCheckpoint(this);
    }

    /// <summary>The database closes when its last snapshot or cursor does.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _batch, 0) is not 0 and var batch)
        {
            Rocks.DestroyBatch(batch);
            Rocks.StopManualCompactions(database.DangerousGetHandle());
            database.Dispose();
        }
    }

    private static nint WithoutLog()
    {
        var options = Rocks.CreateWriteOptions();
        Rocks.DisableLog(options, 1);
        return options;
    }

    private static int HashOf(Table table, ReadOnlySpan<byte> key)
    {
        var hash = default(HashCode);
        hash.AddBytes(key);
        return hash.ToHashCode() + table.Number;
    }

    private void Added(Table table, ReadOnlySpan<byte> key, int valueBytes)
    {
        _pendingKeyHashes.Add(HashOf(table, key));
        _pendingBytes += key.Length + valueBytes + 1;
        if (_pendingBytes >= MaxBatchBytes || _pendingKeyHashes.Count >= 1024)
        {
            WritePending();
        }
    }

    /// <summary>After a flush has met a full disk, RocksDB refuses writes until it sees free space.</summary>
    private void WritePending()
    {
        for (var attempt = 0; _pendingBytes > 0; attempt++)
        {
            nint error = 0;
            Rocks.Write(database, WriteOptions, Batch, &error);
            if (Rocks.Take(error) is not { } failure)
            {
                Rocks.ClearBatch(_batch);
                _pendingKeyHashes.Clear();
                (_pendingBytes, _writtenDeletions) = (0, Deletions);
            }
            else
            {
                var mayPass = failure.Contains("No space left") && attempt < FullDiskRetries;
                Thread.Sleep(mayPass ? FullDiskPause : throw database.FailureOf(failure));
            }
        }
    }
}
