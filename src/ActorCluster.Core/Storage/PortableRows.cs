using ActorCluster.Core.Records;

namespace ActorCluster.Core.Storage;

/// <summary>Serializes the tables from <see cref="Table.FirstPortable"/> on. A record is a table's octet, a key and a value.</summary>
internal sealed class PortableRows : IRecordSource
{
    private readonly IStoreSnapshot _rows;
    private readonly Table? _omitted;
    private int _table = Table.FirstPortable - 1;
    private IStoreCursor? _cursor;
    private (Table Table, byte[] Value)? _added;

    /// <param name="store">Has the rows.</param>
    /// <param name="omitted">A table to leave out.</param>
    /// <param name="added">A row with the empty key that goes before the store's.</param>
    public PortableRows(IStore store, Table? omitted = null, (Table Table, byte[] Value)? added = null)
    {
        _added = added;
        _omitted = omitted;
        _rows = store.Snapshot();
        IsUnused = !MoveNext() && added is null;
    }

    public bool IsUnused { get; }

    public static void Read(ref CompactReader reader, IStore store) =>
        store.Put(new Table(reader.Octet()), reader.Bytes().Span, reader.Bytes().Span);

    public static void Write(RecordWriter block, Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        block.Octet(table.Number);
        block.Bytes(key);
        block.Bytes(value);
    }

    public bool Write(RecordWriter block, int size)
    {
        if (_added is var (table, value))
        {
            Write(block, table, [], value);
            _added = null;
        }

        for (; _cursor is not null && block.Length < size; MoveNext())
        {
            Write(block, new((byte)_table), _cursor.Key, _cursor.Value);
        }

        return _cursor is not null;
    }

    public void Dispose()
    {
        _cursor?.Dispose();
        _cursor = null;
        _rows.Dispose();
    }

    private bool MoveNext()
    {
        while (_cursor?.MoveNext() != true)
        {
            _cursor?.Dispose();
            _table += _table + 1 == _omitted?.Number ? 2 : 1;
            _cursor = _table < byte.MaxValue ? _rows.Scan(new Table((byte)_table), [], []) : null;
            if (_cursor is null)
            {
                return false;
            }
        }

        return true;
    }
}
