using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Topics;

/// <param name="Count">How many events wait.</param>
/// <param name="NextNumber">Keeps events with the same time in their order.</param>
/// <param name="DueUnixMs">No event is due before this time.</param>
internal readonly record struct DelayTotals(long Count, long NextNumber, long DueUnixMs);

/// <summary>The events of a topic that wait for their time. They have no offset yet, so they hold up neither a key nor a group.</summary>
/// <remarks>A topic's first cancellation indexes them by key, so that later ones need no scan.</remarks>
internal sealed class DelayedEvents(IStore store, string topic)
{
    private const int MaxTaken = 2000;
    private const int MaxTakenBytes = 4 << 20;

    public DelayTotals Totals { get; set; }

    /// <summary><see cref="long.MaxValue"/>: never.</summary>
    public long NextDueUnixMs => Totals.Count > 0 ? Totals.DueUnixMs : long.MaxValue;

    private StoreKey Prefix => new StoreKey().Text(topic);

    private bool IsIndexed => store.Get(EventTables.DelayedByKey, Prefix) is not null;

    public static StoreKey KeyOf(string topic, long dueUnixMs, long number) => new StoreKey().Text(topic).Number(dueUnixMs).Number(number);

    public void Add(Publish single, long dueUnixMs)
    {
        store.Put(EventTables.Delayed, KeyOf(topic, dueUnixMs, Totals.NextNumber), PublishCoding.Encode(single).Span);
        if (IsIndexed)
        {
            store.Put(EventTables.DelayedByKey, IndexPrefixOf(single.Events[0].Key).Number(dueUnixMs).Number(Totals.NextNumber), []);
        }

        Totals = new(Totals.Count + 1, Totals.NextNumber + 1, Math.Min(NextDueUnixMs, dueUnixMs));
    }

    /// <summary>Removes the earliest events that are due, as many as one entry should append. The caller moves their links.</summary>
    public List<(byte[] Key, Publish Event)> TakeDue(long nowUnixMs)
    {
        List<(byte[] Key, Publish Event)> due = [];
        var bytes = 0L;
        foreach (var row in NextDueUnixMs <= nowUnixMs ? Rows() : [])
        {
            Totals = Totals with { DueUnixMs = DueOf(row) };
            if (Totals.DueUnixMs > nowUnixMs || due.Count == MaxTaken || bytes >= MaxTakenBytes)
            {
                break;
            }

            due.Add((row.Key, PublishCoding.Decode(row.Value)));
            bytes += row.Value.Length;
            Remove(row);
        }

        return due;
    }

    /// <returns>How many events the key had.</returns>
    public long Erase(string key)
    {
        var before = Totals.Count;
        foreach (var row in Rows().Where(row => PublishCoding.Decode(row.Value).Events[0].Key == key))
        {
            CommitLinks.ForgetDelayed(store, row.Key);
            Remove(row);
        }

        return before - Totals.Count;
    }

    /// <summary>The commits that have delayed a key's events.</summary>
    public IEnumerable<long> CommitsOf(string key) => Rows().Where(row => PublishCoding.Decode(row.Value).Events[0].Key == key)
        .Select(row => CommitLinks.OfDelayed(store, row.Key)).OfType<long>();

    /// <summary>Removes a key's events of one type, or all if the type is empty.</summary>
    /// <returns>How many were removed.</returns>
    public long Cancel(string key, string type)
    {
        var before = Totals.Count;
        if (before > 0 && !IsIndexed)
        {
            BuildIndex();
        }

        var first = IndexPrefixOf(key).Span.ToArray();
        foreach (var entry in store.Rows(EventTables.DelayedByKey, first, StoreKey.PrefixEnd(first)))
        {
            var rowKey = Prefix.Number(DueOf(entry)).Number(NumberOf(entry)).Span.ToArray();
            var row = new StoreRow(rowKey, store.Get(EventTables.Delayed, rowKey)!);
            var delayed = PublishCoding.Decode(row.Value).Events[0];
            if (delayed.Key == key && (type.Length == 0 || delayed.Type == type))
            {
                CommitLinks.ForgetDelayed(store, row.Key);
                Remove(row);
            }
        }

        return before - Totals.Count;
    }

    /// <summary>A delay was added to the wrong time of the log. A time that the publisher has named is right.</summary>
    public void Shift(TimeShift shift)
    {
        foreach (var row in Rows())
        {
            var (publish, dueUnixMs) = (PublishCoding.Decode(row.Value), DueOf(row));
            if (publish.DelayMs > 0 && dueUnixMs - publish.DelayMs > shift.ToUnixMs)
            {
                CommitLinks.ForgetDelayed(store, row.Key);
                Delete(row);
                Totals = Totals with { Count = Totals.Count - 1 };
                Add(publish, shift.OfDeadline(dueUnixMs));
            }
        }
    }

    public void Clear()
    {
        if (IsIndexed)
        {
            store.DeletePrefix(EventTables.DelayedByKey, Prefix);
        }

        if (Totals.Count > 0)
        {
            foreach (var link in store.RowsWithPrefix(LinkTables.Delayed, Prefix))
            {
                CommitLinks.ForgetDelayed(store, link.Key);
            }

            store.DeletePrefix(EventTables.Delayed, Prefix);
            Totals = default;
        }
    }

    private static long DueOf(StoreRow row) => new StoreKeyReader(row.Key.AsSpan(^(2 * sizeof(long)))).Number();

    private static long NumberOf(StoreRow row) => new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number();

    private StoreKey IndexPrefixOf(string key) => Prefix.Number((long)(StableId.Of([key]) >> 1));

    private StoreKey IndexKeyOf(StoreRow row) =>
        IndexPrefixOf(PublishCoding.Decode(row.Value).Events[0].Key).Number(DueOf(row)).Number(NumberOf(row));

    private void BuildIndex()
    {
        store.Put(EventTables.DelayedByKey, Prefix, []);
        foreach (var row in Rows())
        {
            store.Put(EventTables.DelayedByKey, IndexKeyOf(row), []);
        }
    }

    private void Delete(StoreRow row)
    {
        store.Delete(EventTables.Delayed, row.Key);
        if (IsIndexed)
        {
            store.Delete(EventTables.DelayedByKey, IndexKeyOf(row));
        }
    }

    /// <summary>Begins at the earliest time, because a store on disk must step over each deleted row.</summary>
    private IEnumerable<StoreRow> Rows() => Totals.Count == 0
        ? []
        : store.Rows(EventTables.Delayed, Prefix.Number(Totals.DueUnixMs).Span.ToArray(), StoreKey.PrefixEnd(Prefix));

    private void Remove(StoreRow row)
    {
        Delete(row);
        Totals = Totals.Count > 1 ? Totals with { Count = Totals.Count - 1 } : default;
    }
}
