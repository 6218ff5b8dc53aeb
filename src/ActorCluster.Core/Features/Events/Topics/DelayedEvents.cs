using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Topics;

/// <param name="Count">How many events wait.</param>
/// <param name="NextNumber">Keeps events with the same time in their order.</param>
/// <param name="DueUnixMs">No event is due before this time.</param>
internal readonly record struct DelayTotals(long Count, long NextNumber, long DueUnixMs);

/// <summary>The events of a topic that wait for their time. They have no offset yet, so they hold up neither a key nor a group.</summary>
internal sealed class DelayedEvents(IStore store, string topic)
{
    private const int MaxTaken = 2000;
    private const int MaxTakenBytes = 4 << 20;

    public DelayTotals Totals { get; set; }

    /// <summary><see cref="long.MaxValue"/>: never.</summary>
    public long NextDueUnixMs => Totals.Count > 0 ? Totals.DueUnixMs : long.MaxValue;

    private StoreKey Prefix => new StoreKey().Text(topic);

    public void Add(Publish single, long dueUnixMs)
    {
        store.Put(EventTables.Delayed, Prefix.Number(dueUnixMs).Number(Totals.NextNumber), PublishCoding.Encode(single).Span);
        Totals = new(Totals.Count + 1, Totals.NextNumber + 1, Math.Min(NextDueUnixMs, dueUnixMs));
    }

    /// <summary>Removes the earliest events that are due, as many as one entry should append.</summary>
    public List<Publish> TakeDue(long nowUnixMs)
    {
        List<Publish> due = [];
        var bytes = 0L;
        foreach (var row in NextDueUnixMs <= nowUnixMs ? Rows() : [])
        {
            Totals = Totals with { DueUnixMs = DueOf(row) };
            if (Totals.DueUnixMs > nowUnixMs || due.Count == MaxTaken || bytes >= MaxTakenBytes)
            {
                break;
            }

            due.Add(PublishCoding.Decode(row.Value));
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
            Remove(row);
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
                store.Delete(EventTables.Delayed, row.Key);
                Totals = Totals with { Count = Totals.Count - 1 };
                Add(publish, shift.OfDeadline(dueUnixMs));
            }
        }
    }

    public void Clear()
    {
        if (Totals.Count > 0)
        {
            store.DeletePrefix(EventTables.Delayed, Prefix);
            Totals = default;
        }
    }

    private static long DueOf(StoreRow row) => new StoreKeyReader(row.Key.AsSpan(^(2 * sizeof(long)))).Number();

    /// <summary>Begins at the earliest time, because a store on disk must step over each deleted row.</summary>
    private IEnumerable<StoreRow> Rows() => Totals.Count == 0
        ? []
        : store.Rows(EventTables.Delayed, Prefix.Number(Totals.DueUnixMs).Span.ToArray(), StoreKey.PrefixEnd(Prefix));

    private void Remove(StoreRow row)
    {
        store.Delete(EventTables.Delayed, row.Key);
        Totals = Totals.Count > 1 ? Totals with { Count = Totals.Count - 1 } : default;
    }
}
