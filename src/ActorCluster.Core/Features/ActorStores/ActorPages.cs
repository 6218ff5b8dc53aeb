namespace ActorCluster.Core.ActorStores;

/// <summary>Answers the queries of a store, a bounded page at a time.</summary>
internal sealed class ActorPages(ActorRows rows, long lastOffset, long actorCount)
{
    private const int MaxItems = 2000;
    private const int MaxBytes = 256 << 10;
    private const int MaxPointers = 50_000;

    public QueryResult Ask(ActorQuery query) => query switch
    {
        EventsOfIdQuery ofId => EventsOf(rows.Find(ofId.Id), ofId.Range),
        EventsOfTagQuery ofTag => EventsOf(ofTag.Tag, ofTag.Range),
        CountBackQuery back => CountBack(back.Tag, back.Range),
        PersistenceIdsQuery ids => Ids(ids.Range),
        ActorSnapshotQuery snapshot => SnapshotOf(rows.Find(snapshot.Id), snapshot),
        _ => throw new ArgumentOutOfRangeException(nameof(query), query, "no query of persistent actors"),
    };

    private static long LastOf(PageRange range, long end) => Math.Max(range.After, Math.Min(range.Through, end));

    private ActorPage EventsOf(StoredActor? actor, PageRange range)
    {
        var marks = actor?.Marks ?? default;
        List<ActorEvent> events = [];
        var page = new ActorPage(LastOf(range, marks.Highest), marks.Highest) { Events = events, DeletedThrough = marks.DeletedThrough };
        if (actor is null || page.Next == range.After || range.Max <= 0)
        {
            return page with { Next = range.After };
        }

        var bytes = 0L;
        foreach (var (sequenceNr, record) in rows.EventsOf(actor, range.After, range.Through))
        {
            events.Add(ActorRows.DecodeEvent(actor.Id, sequenceNr, record));
            bytes += record.Length;
            if (events.Count >= Math.Min(range.Max, MaxItems) || bytes >= MaxBytes)
            {
                return page with { Next = sequenceNr };
            }
        }

        return page;
    }

    private ActorPage EventsOf(string? tag, PageRange range)
    {
        List<ActorEvent> events = [];
        var page = new ActorPage(LastOf(range, lastOffset), lastOffset) { Events = events };
        var bytes = 0L;
        foreach (var (offset, pointer) in rows.Pointers(tag, range.After, range.Through))
        {
            if (events.Count >= Math.Min(range.Max, MaxItems) || bytes >= MaxBytes)
            {
                return page with { Next = offset - 1 };
            }

            events.Add(rows.Follow(pointer));
            bytes += events[^1].Body.Length + events[^1].Tags.Sum(each => each.Length);
        }

        return page;
    }

    private ActorPage CountBack(string? tag, PageRange range)
    {
        var counted = 0;
        foreach (var (offset, _) in rows.Pointers(tag, 0, range.Through, isDescending: true))
        {
            if (counted >= Math.Min(range.Max, MaxPointers))
            {
                return new ActorPage(offset, lastOffset) { Counted = counted };
            }

            counted++;
        }

        return new ActorPage(0, lastOffset) { Counted = counted };
    }

    private ActorPage Ids(PageRange range)
    {
        var first = Math.Max(0, range.After);
        var count = (int)Math.Clamp(Math.Min(LastOf(range, actorCount) - first, range.Max), 0, MaxItems);
        return new ActorPage(first + count, actorCount) { Ids = [.. rows.IdsFrom(first).Take(count)] };
    }

    private FoundSnapshot SnapshotOf(StoredActor? actor, ActorSnapshotQuery query)
    {
        var snapshots = actor is null ? [] : rows.SnapshotsOf(actor, query.Range.MaxSequenceNr);
        var found = snapshots.FirstOrDefault(snapshot => query.Range.Contains(snapshot.Head));
        var data = found is null || query.Part < 1 ? null : rows.PartsOf(found, query.Part - 1).FirstOrDefault().Value;
        return new FoundSnapshot(actor?.Marks.SnapshotWrite ?? 0, found?.Head, data);
    }
}
