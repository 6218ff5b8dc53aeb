namespace ActorCluster.Core.Storage;

internal readonly record struct StoredTimer(long DueUnixMs, byte[] Id, byte[] Value);

/// <summary>Durable timers in one table, ordered by due time and then ID. Only this object may write the table.</summary>
internal sealed class TimerQueue(IStore store, Table table)
{
    private readonly StoreKey _key = new();

    /// <summary>No timer is due before this time. Scans begin here, because a store on disk must step over each deleted row.</summary>
    private long _floorUnixMs = long.MinValue;

    /// <summary>The earliest timer's due time; null if there is no timer.</summary>
    public long? NextDueUnixMs => Due(long.MaxValue - 1, 1) is [var first] ? first.DueUnixMs : null;

    public void Add(long dueUnixMs, ReadOnlySpan<byte> id, ReadOnlySpan<byte> value = default)
    {
        store.Put(table, _key.Clear().Number(dueUnixMs).Raw(id), value);
        _floorUnixMs = Math.Min(_floorUnixMs, dueUnixMs);
    }

    public void Remove(long dueUnixMs, ReadOnlySpan<byte> id) => store.Delete(table, _key.Clear().Number(dueUnixMs).Raw(id));

    /// <summary>A timer's value; null if there is no such timer.</summary>
    public byte[]? Find(long dueUnixMs, ReadOnlySpan<byte> id) => store.Get(table, _key.Clear().Number(dueUnixMs).Raw(id));

    /// <summary>The timers from a position on.</summary>
    public IEnumerable<StoredTimer> From(long dueUnixMs, byte[] id) =>
        store.Rows(table, _key.Clear().Number(dueUnixMs).Raw(id).Span.ToArray(), [])
            .Select(row => new StoredTimer(new StoreKeyReader(row.Key).Number(), row.Key[sizeof(long)..], row.Value));

    /// <summary>The earliest timers that are due by this time. They stay in the queue until they are removed.</summary>
    public List<StoredTimer> Due(long nowUnixMs, int limit)
    {
        List<StoredTimer> due = [];
        if (nowUnixMs < _floorUnixMs || limit <= 0)
        {
            return due;
        }

        using var cursor = store.Scan(table, _key.Clear().Number(_floorUnixMs), []);
        var floor = long.MaxValue;
        while (due.Count < limit && cursor.MoveNext())
        {
            var key = new StoreKeyReader(cursor.Key);
            var dueUnixMs = key.Number();
            floor = Math.Min(floor, dueUnixMs);
            if (dueUnixMs > nowUnixMs)
            {
                break;
            }

            due.Add(new(dueUnixMs, key.Rest.ToArray(), cursor.Value.ToArray()));
        }

        _floorUnixMs = floor;
        return due;
    }
}
