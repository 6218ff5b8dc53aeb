using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Tests.Kv;

/// <summary>Counts the rows that are read outside snapshots, and the bytes that are written.</summary>
internal sealed class MeteredStore : IStore
{
    private readonly MemoryStore _rows = new();
    private long _reads;

    public long Bytes => _rows.Bytes;

    public long WrittenBytes { get; private set; }

    public long ReadsOf(Action action)
    {
        var before = _reads;
        action();
        return _reads - before;
    }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        _reads++;
        return _rows.Get(table, key);
    }

    public IStoreCursor Scan(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isDescending = false) =>
        new Cursor(this, _rows.Scan(table, from, to, isDescending));

    public void Put(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        WrittenBytes += key.Length + value.Length;
        _rows.Put(table, key, value);
    }

    public void Share(Table table, ReadOnlySpan<byte> key, byte[] value) => Put(table, key, value);

    public void Insert(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Put(table, key, value);

    public void Delete(Table table, ReadOnlySpan<byte> key) => _rows.Delete(table, key);

    public void DeleteRange(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => _rows.DeleteRange(table, from, to);

    public void Commit(long appliedIndex) => _rows.Commit(appliedIndex);

    public IStoreSnapshot Snapshot() => _rows.Snapshot();

    private sealed class Cursor(MeteredStore store, IStoreCursor inner) : IStoreCursor
    {
        public ReadOnlySpan<byte> Key => inner.Key;

        public ReadOnlySpan<byte> Value => inner.Value;

        public bool MoveNext()
        {
            store._reads++;
            return inner.MoveNext();
        }

        public void Dispose() => inner.Dispose();
    }
}
