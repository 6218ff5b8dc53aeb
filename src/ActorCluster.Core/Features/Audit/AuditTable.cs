using System.Text;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Audit;

/// <summary>A space's audit records. Each <see cref="AuditRecord.Series"/> is a queue that loses its oldest records first.</summary>
internal sealed class AuditTable(IStore store)
{
    /// <summary><see cref="AuditId"/> → record.</summary>
    public static readonly Table Records = new(Table.FirstOfAudit);

    private const int MaxRemovalsAtOnce = 1000;
    private const long RepeatWithinMs = 60_000;

    /// <summary>Series, position → ID. <see cref="LastChange"/> → the ID of the latest change in the log.</summary>
    private static readonly Table Queues = new(Table.FirstOfAudit + 1);

    /// <summary>Series → its first position, and the one after its last.</summary>
    private static readonly Table Bounds = new(Table.LastOfAudit);

    private static ReadOnlySpan<byte> LastChange => [0];

    /// <summary>The time of the first record that <see cref="Expire"/> would remove; null if there is none.</summary>
    public long? OldestUnixMs => AllSeries().Min(series => (long?)TimeAt(series, BoundsOf(series).First));

    /// <summary>The records of one series, from the last one stored back to a time.</summary>
    public static IEnumerable<AuditRecord> LatestOf(IStoreReader rows, string series, long sinceUnixMs) => rows
        .Rows(Queues, KeyOf(series, 0).Span.ToArray(), KeyOf(series, long.MaxValue).Span.ToArray(), isDescending: true)
        .TakeWhile(place => new StoreKeyReader(place.Value).Number() >= sinceUnixMs)
        .Select(place => AuditRecord.Decode(rows.Get(Records, place.Value)!));

    /// <summary>Adding a record again changes nothing, unless the stored one has an unknown outcome.</summary>
    public void Add(AuditRecord record, long maxRecords)
    {
        var key = record.Id.ToKey();
        var stored = Find(key);
        if (stored is null or { Outcome: AuditOutcome.Unknown })
        {
            store.Put(Records, key, record.Encode());
        }

        if (stored is null)
        {
            var (first, end) = BoundsOf(record.Series);
            store.Put(Queues, KeyOf(record.Series, end), key);
            store.PutNumbers(Bounds, Encoding.UTF8.GetBytes(record.Series), first, end + 1);
            RemoveWhile(record.Series, position => position <= end - maxRecords);
        }
    }

    /// <summary>A client that gets no response repeats its request. So a direct repeat only counts in the first record.</summary>
    public void AddChange(AuditRecord record, long maxRecords)
    {
        var last = store.Get(Queues, LastChange) is { } key ? Find(key) : null;
        if (last is not null && IsRepeat(record, last))
        {
            store.Put(Records, last.Id.ToKey(), (last with { Count = last.Count + 1 }).Encode());
            return;
        }

        Add(record, maxRecords);
        store.Put(Queues, LastChange, record.Id.ToKey());
    }

    /// <summary>One call removes a limited number of records.</summary>
    public void Expire(long beforeUnixMs)
    {
        foreach (var series in AllSeries())
        {
            RemoveWhile(series, position => TimeAt(series, position) < beforeUnixMs);
        }
    }

    /// <summary>Release 0.8 compares the IDs of changes that hide a value too, as a part of their stored targets.</summary>
    private static bool IsRepeat(AuditRecord record, AuditRecord last)
    {
        var isSameChange = record.Change == last.Change && (!record.Change.HidesValue || record.Id == last.Id);
        return isSameChange && record.Caller == last.Caller && Math.Abs(record.Id.AtUnixMs - last.Id.AtUnixMs) < RepeatWithinMs;
    }

    private static StoreKey KeyOf(string series, long position) => new StoreKey().Text(series).Number(position);

    private AuditRecord? Find(byte[] key) => store.Get(Records, key) is { } row ? AuditRecord.Decode(row) : null;

    private List<string> AllSeries() => [.. store.Rows(Bounds, [], []).Select(row => Encoding.UTF8.GetString(row.Key))];

    private long TimeAt(string series, long position) => new StoreKeyReader(store.Get(Queues, KeyOf(series, position))).Number();

    private (long First, long End) BoundsOf(string series)
    {
        var reader = new CompactReader(store.Get(Bounds, Encoding.UTF8.GetBytes(series)));
        return reader.IsAtEnd ? (0, 0) : (reader.Number(), reader.Number());
    }

    private void RemoveWhile(string series, Func<long, bool> isDue)
    {
        var (first, end) = BoundsOf(series);
        for (var stop = Math.Min(end, first + MaxRemovalsAtOnce); first < stop && isDue(first); first++)
        {
            var place = KeyOf(series, first);
            store.Delete(Records, store.Get(Queues, place));
            store.Delete(Queues, place);
        }

        if (first == end)
        {
            store.Delete(Bounds, Encoding.UTF8.GetBytes(series));
        }
        else
        {
            store.PutNumbers(Bounds, Encoding.UTF8.GetBytes(series), first, end);
        }
    }
}
