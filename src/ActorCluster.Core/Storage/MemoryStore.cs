using System.Collections.Immutable;

namespace ActorCluster.Core.Storage;

/// <summary>The store in the heap. Each table is a persistent tree, so scans and snapshots share its nodes.</summary>
internal sealed class MemoryStore : IStore
{
    private static readonly ImmutableSortedSet<Row> Empty =
        ImmutableSortedSet.Create<Row>(Comparer<Row>.Create((left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key)));

    private readonly Dictionary<int, ImmutableSortedSet<Row>.Builder> _tables = [];

    public long Bytes { get; private set; }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) =>
        _tables.TryGetValue(table.Number, out var rows) && rows.TryGetValue(Row.At(key), out var row) ? row.Value : null;

    public IStoreCursor Scan(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isDescending = false) =>
        new Cursor(_tables.GetValueOrDefault(table.Number)?.ToImmutable() ?? Empty, from, to, isDescending);

    public void Put(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Share(table, key, value.ToArray());

    public void Share(Table table, ReadOnlySpan<byte> key, byte[] value)
    {
        if (!_tables.TryGetValue(table.Number, out var rows))
        {
            _tables[table.Number] = rows = Empty.ToBuilder();
        }

        var row = new Row(key.ToArray(), value);
        if (!rows.Add(row))
        {
            Delete(table, key);
            rows.Add(row);
        }

        Bytes += RowSizes.Of(table, key, row.Value);
    }

    /// <exception cref="InvalidOperationException">The key has a row. On disk, that row could come back after a deletion.</exception>
    public void Insert(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (Get(table, key) is not null)
        {
            throw new InvalidOperationException($"table {table.Number} already has the inserted key {Convert.ToHexString(key)}");
        }

        Put(table, key, value);
    }

    public void Delete(Table table, ReadOnlySpan<byte> key)
    {
        Bytes -= RowSizes.Counts(table) ? RowSizes.Of(table, key, Get(table, key)) : 0;
        _tables.GetValueOrDefault(table.Number)?.Remove(Row.At(key));
    }

    public void DeleteRange(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        using var cursor = Scan(table, from, to);
        while (cursor.MoveNext())
        {
            Delete(table, cursor.Key);
        }
    }

    /// <summary>Does nothing, because no row survives a crash.</summary>
    public void Commit(long appliedIndex)
    {
    }

    public IStoreSnapshot Snapshot() => new Frozen(_tables.ToDictionary(table => table.Key, table => table.Value.ToImmutable()));

    private sealed record Row(byte[] Key, byte[] Value)
    {
        public static Row At(ReadOnlySpan<byte> key) => new(key.ToArray(), []);
    }

    private sealed class Frozen(Dictionary<int, ImmutableSortedSet<Row>> tables) : IStoreSnapshot
    {
        private bool _isDisposed;

        public byte[]? Get(Table table, ReadOnlySpan<byte> key) => RowsOf(table).TryGetValue(Row.At(key), out var row) ? row.Value : null;

        public IStoreCursor Scan(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isDescending = false) =>
            new Cursor(RowsOf(table), from, to, isDescending);

        public void Dispose() => _isDisposed = true;

        private ImmutableSortedSet<Row> RowsOf(Table table)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return tables.GetValueOrDefault(table.Number, Empty);
        }
    }

    private sealed class Cursor(ImmutableSortedSet<Row> rows, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isDescending)
        : IStoreCursor
    {
        private int _low = CountBelow(rows, from);
        private int _high = to.IsEmpty ? rows.Count : CountBelow(rows, to);
        private Row? _row;

        public ReadOnlySpan<byte> Key => _row!.Key;

        public ReadOnlySpan<byte> Value => _row!.Value;

        public bool MoveNext() => (_row = _low < _high ? rows[isDescending ? --_high : _low++] : null) is not null;

        public void Dispose() => _row = null;

        private static int CountBelow(ImmutableSortedSet<Row> rows, ReadOnlySpan<byte> key) =>
            rows.IndexOf(Row.At(key)) is var index && index < 0 ? ~index : index;
    }
}
