using System.Runtime.InteropServices;
using ActorCluster.Core.Storage;

namespace ActorCluster.Storage;

/// <summary>
/// The latest writes, before they reach RocksDB. Sagas and workflows rewrite and reread the same rows within milliseconds: here that costs
/// a hash lookup, and only the last version of each row goes on. Rows leave in key order, in which RocksDB inserts them faster.
/// </summary>
internal sealed class RowBuffer
{
    private const int MaxRows = 4096;
    private const int MaxBytes = 1 << 20;

    private readonly Dictionary<byte[], byte[]?>?[] _tables = new Dictionary<byte[], byte[]?>?[byte.MaxValue + 1];
    private int _rows;
    private long _bytes;

    public bool IsFull => _rows >= MaxRows || _bytes >= MaxBytes;

    public IEnumerable<Table> Tables =>
        Enumerable.Range(0, _rows == 0 ? 0 : _tables.Length).Select(number => new Table((byte)number)).Where(Has);

    public bool Has(Table table) => _tables[table.Number] is { Count: > 0 };

    /// <summary>Whether the row was written here. Its value is null if it was deleted.</summary>
    public bool TryGet(Table table, ReadOnlySpan<byte> key, out byte[]? value)
    {
        value = null;
        return _tables[table.Number] is { Count: > 0 } rows && rows.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out value);
    }

    /// <summary>A null value deletes the row.</summary>
    public void Set(Table table, ReadOnlySpan<byte> key, byte[]? value)
    {
        var rows = (_tables[table.Number] ??= new(KeyComparer.Instance)).GetAlternateLookup<ReadOnlySpan<byte>>();
        ref var slot = ref CollectionsMarshal.GetValueRefOrAddDefault(rows, key, out var exists);
        _rows += exists ? 0 : 1;
        _bytes += (exists ? 0 : key.Length) + (value?.Length ?? 0) - (slot?.Length ?? 0);
        slot = value;
    }

    public KeyValuePair<byte[], byte[]?>[] InOrder(Table table)
    {
        KeyValuePair<byte[], byte[]?>[] rows = [.. _tables[table.Number] ?? []];
        Array.Sort(rows, static (one, other) => one.Key.AsSpan().SequenceCompareTo(other.Key));
        return rows;
    }

    public void Clear(Table table)
    {
        if (_tables[table.Number] is { } rows)
        {
            _rows -= rows.Count;
            _bytes -= rows.Sum(row => (long)row.Key.Length + (row.Value?.Length ?? 0));
            rows.Clear();
        }
    }

    private sealed class KeyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public static readonly KeyComparer Instance = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public int GetHashCode(byte[] obj) => GetHashCode((ReadOnlySpan<byte>)obj);

        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = default(HashCode);
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
    }
}
