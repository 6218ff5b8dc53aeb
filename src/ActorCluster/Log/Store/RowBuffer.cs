using System.Runtime.InteropServices;
using ActorCluster.Core.Storage;

namespace ActorCluster.Store;

/// <summary>
/// The latest writes, before they reach RocksDB. Sagas and workflows rewrite and reread the same rows within milliseconds: here that costs
/// a hash lookup, and only the last version of each row goes on. Rows leave in key order, in which RocksDB inserts them faster.
/// </summary>
internal sealed class RowBuffer
{
    private const int MaxRows = 4096;
    private const int MaxBytes = 1 << 20;

    private readonly Dictionary<byte[], Slot>?[] _tables = new Dictionary<byte[], Slot>?[byte.MaxValue + 1];
    private int _rows;
    private long _bytes;

    public bool IsFull => _rows >= MaxRows || _bytes >= MaxBytes;

    public IEnumerable<Table> Tables =>
        Enumerable.Range(0, _rows == 0 ? 0 : _tables.Length).Select(number => new Table((byte)number)).Where(Has);

    public bool Has(Table table) => _tables[table.Number] is { Count: > 0 };

    /// <summary>Whether the row was set here. Its value is null if it was deleted, or is known to be missing.</summary>
    public bool TryGet(Table table, ReadOnlySpan<byte> key, out byte[]? value)
    {
        var slot = default(Slot);
        var isFound = _tables[table.Number] is { Count: > 0 } rows
            && rows.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out slot);
        value = slot.Value;
        return isFound;
    }

    /// <summary>A null value deletes the row. A row is new if the caller knows that its key has none now.</summary>
    public void Set(Table table, ReadOnlySpan<byte> key, byte[]? value, bool isNew)
    {
        var rows = (_tables[table.Number] ??= new(KeyComparer.Instance)).GetAlternateLookup<ReadOnlySpan<byte>>();
        ref var slot = ref CollectionsMarshal.GetValueRefOrAddDefault(rows, key, out var exists);
        _rows += exists ? 0 : 1;
        _bytes += (exists ? 0 : key.Length) + (value?.Length ?? 0) - (slot.Value?.Length ?? 0);

        // If a deletion waits here, RocksDB may still have the key's earlier row.
        slot = new(value, IsOnlyHere: exists ? slot.IsOnlyHere : isNew);
    }

    /// <summary>The writes that RocksDB needs. A row that was both inserted and deleted here needs none.</summary>
    public List<KeyValuePair<byte[], byte[]?>> InOrder(Table table)
    {
        var slots = _tables[table.Number] ?? [];
        var rows = new List<KeyValuePair<byte[], byte[]?>>(slots.Count);
        foreach (var (key, slot) in slots)
        {
            if (slot is not { Value: null, IsOnlyHere: true })
            {
                rows.Add(new(key, slot.Value));
            }
        }

        rows.Sort(static (one, other) => one.Key.AsSpan().SequenceCompareTo(other.Key));
        return rows;
    }

    public void Clear(Table table)
    {
        if (_tables[table.Number] is { } rows)
        {
            _rows -= rows.Count;
            _bytes -= rows.Sum(row => (long)row.Key.Length + (row.Value.Value?.Length ?? 0));
            rows.Clear();
        }
    }

    private readonly record struct Slot(byte[]? Value, bool IsOnlyHere);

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
