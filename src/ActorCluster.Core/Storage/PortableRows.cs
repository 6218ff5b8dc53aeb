using ActorCluster.Core.Records;

namespace ActorCluster.Core.Storage;

/// <summary>Serializes the tables from <see cref="Table.FirstPortable"/> on. A record is a table's octet, a key and a value.</summary>
internal sealed class PortableRows : IRecordSource
{
    private readonly IStoreSnapshot _rows;
    private readonly Table? _omitted;
    private int _table = Table.FirstPortable - 1;
    private IStoreCursor? _cursor;

    public PortableRows(IStore store, Table? omitted = null)
    {
        _omitted = omitted;
        _rows = store.Snapshot();
        IsUnused = !MoveNext();
    }

    public bool IsUnused { get; }

    public static void Read(ref CompactReader reader, IStore store) =>
        store.Put(new Table(reader.Octet()), reader.Bytes().Span, reader.Bytes().Span);

    public bool Write(RecordWriter block, int size)
    {
        for (; _cursor is not null && block.Length < size; MoveNext())
        {
            block.Octet((byte)_table);
            block.Bytes(_cursor.Key);
            block.Bytes(_cursor.Value);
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
