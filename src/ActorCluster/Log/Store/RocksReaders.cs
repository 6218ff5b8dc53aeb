using System.Runtime.InteropServices;
using ActorCluster.Core.Storage;

namespace ActorCluster.Store;

/// <summary>A snapshot of a <see cref="RocksStore"/>. It keeps the database open.</summary>
internal sealed class RocksSnapshot : NativeHandle, IStoreSnapshot
{
    private readonly RocksDatabase _database;
    private readonly Use _use;
    private readonly nint _options;

    public RocksSnapshot(RocksDatabase database)
    {
        (_database, _use, _options) = (database, database.Hold(), Rocks.CreateReadOptions());
        handle = Rocks.CreateSnapshot(database);
        Rocks.SetSnapshot(_options, handle);
    }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        using var use = Hold();
        return _database.Get(_options, table, key);
    }

    public IStoreCursor Scan(Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isDescending = false) =>
        new RocksCursor(_database, this, table, from, to, isDescending);

    protected override bool ReleaseHandle()
    {
        Rocks.DestroyReadOptions(_options);
        Rocks.ReleaseSnapshot(_use.Pointer, handle);
        _use.Dispose();
        return true;
    }
}

/// <summary>An iterator over part of a table, for one thread at a time. It keeps its snapshot or database open.</summary>
internal sealed unsafe class RocksCursor : NativeHandle, IStoreCursor
{
    private readonly RocksDatabase _database;
    private readonly Use _source;
    private readonly nint _options;
    private readonly byte* _bounds;
    private readonly bool _isDescending;
    private bool _isAtRow;
    private bool _isEnded;

    public RocksCursor(
        RocksDatabase database, RocksSnapshot? snapshot, Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isDescending)
    {
        var (end, firstLength) = (RocksDatabase.EndOf(table, to), from.Length + 1);
        (_database, _source, _isDescending) = (database, snapshot?.Hold() ?? database.Hold(), isDescending);
        _isEnded = !to.IsEmpty && from.SequenceCompareTo(to) >= 0;

        // The iterator reads its bounds for as long as it lives.
        _bounds = (byte*)NativeMemory.Alloc((nuint)(firstLength + end.Length));
        RocksDatabase.KeyOf(table, from, new Span<byte>(_bounds, firstLength));
        end.CopyTo(new Span<byte>(_bounds + firstLength, end.Length));
        _options = Rocks.CreateReadOptions();
        Rocks.SetLowerBound(_options, _bounds, firstLength);
        Rocks.SetUpperBound(_options, _bounds + firstLength, end.Length);
        Rocks.SetSnapshot(_options, snapshot is null ? 0 : _source.Pointer);
        handle = Rocks.CreateIterator(database.DangerousGetHandle(), _options, database.FamilyOf(table));
    }

    public ReadOnlySpan<byte> Key
    {
        get
        {
            nint length;
            return new(Rocks.Key(AtRow, &length) + 1, (int)length - 1);
        }
    }

    public ReadOnlySpan<byte> Value
    {
        get
        {
            nint length;
            return new(Rocks.Value(AtRow, &length), (int)length);
        }
    }

    private nint AtRow => _isAtRow ? handle : throw new InvalidOperationException("the cursor is not at a row");

    public bool MoveNext()
    {
        ObjectDisposedException.ThrowIf(IsClosed, this);
        if (_isEnded)
        {
            return false;
        }

        switch (_isAtRow, _isDescending)
        {
            case (true, false):
                Rocks.Next(handle);
                break;
            case (true, true):
                Rocks.Previous(handle);
                break;
            case (false, false):
                Rocks.SeekFirst(handle);
                break;
            case (false, true):
                Rocks.SeekLast(handle);
                break;
        }

        _isAtRow = Rocks.IsValid(handle) != 0;
        if (!_isAtRow)
        {
            nint error = 0;
            Rocks.ErrorOf(handle, &error);
            _database.Check(error);
            _isEnded = true;
        }

        return _isAtRow;
    }

    protected override bool ReleaseHandle()
    {
        _isAtRow = false;
        Rocks.DestroyIterator(handle);
        Rocks.DestroyReadOptions(_options);
        NativeMemory.Free(_bounds);
        _source.Dispose();
        return true;
    }
}
