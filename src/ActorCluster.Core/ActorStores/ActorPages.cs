namespace ActorCluster.Core.ActorStores;

/// <summary>Answers the queries of a store. They run between entries of the log, so each does a bounded amount of work.</summary>
internal static class ActorPages
{
    private const int MaxItems = 2000;
    private const int MaxBytes = 256 << 10;
    private const int MaxPointers = 50_000;
    private const int MaxSegments = 128;

    public static QueryResult Ask(ActorStore store, ActorQuery query) => query switch
    {
        EventsOfIdQuery ofId => EventsOf(store.Find(ofId.Id), ofId.Range),
        EventsOfTagQuery ofTag => EventsOf(store, IndexOf(store, ofTag.Tag), ofTag.Range),
        CountBackQuery back => CountBack(store, IndexOf(store, back.Tag), back.Range),
        PersistenceIdsQuery ids => IdsOf(store, ids.Range),
        ActorSnapshotQuery snapshot => SnapshotOf(store.Find(snapshot.Id), snapshot),
        _ => throw new ArgumentOutOfRangeException(nameof(query), query, "no query of persistent actors"),
    };

    private static RecordLog? IndexOf(ActorStore store, string? tag) => tag is null ? store.All : store.Tags.GetValueOrDefault(tag);

    private static long LastOf(PageRange range, long end) => Math.Max(range.After, Math.Min(range.Through, end));

    private static ActorPage EventsOf(StoredActor? actor, PageRange range)
    {
        var marks = actor?.Marks ?? default;
        List<ActorEvent> events = [];
        var page = new ActorPage(LastOf(range, marks.Highest), marks.Highest) { Events = events, DeletedThrough = marks.DeletedThrough };
        if (actor is null || page.Next == range.After || range.Max <= 0)
        {
            return page with { Next = range.After };
        }

        var bytes = 0L;
        foreach (var (sequenceNr, record) in actor.Events.After(range.After).TakeWhile(record => record.Key <= range.Through))
        {
            events.Add(ActorStore.DecodeEvent(actor.Id, sequenceNr, record));
            bytes += record.Length;
            if (events.Count >= Math.Min(range.Max, MaxItems) || bytes >= MaxBytes)
            {
                return page with { Next = sequenceNr };
            }
        }

        return page;
    }

    private static ActorPage EventsOf(ActorStore store, RecordLog? index, PageRange range)
    {
        List<ActorEvent> events = [];
        var page = new ActorPage(LastOf(range, store.LastOffset), store.LastOffset) { Events = events };

        // The pointers to one actor rise, so each of its segments is read once and from front to back.
        Dictionary<(int Actor, int Segment), IEnumerator<(long Key, ReadOnlyMemory<byte> Value)>> open = [];
        var (bytes, pointers) = (0L, 0);
        foreach (var (offset, pointer) in index?.After(range.After).TakeWhile(record => record.Key <= range.Through) ?? [])
        {
            if (events.Count >= Math.Min(range.Max, MaxItems) || bytes >= MaxBytes || ++pointers > MaxPointers || open.Count >= MaxSegments)
            {
                return page with { Next = offset - 1 };
            }

            var (number, sequenceNr) = ActorStore.DecodePointer(pointer);
            var actor = store.Actors[number];
            if (sequenceNr <= actor.Marks.DeletedThrough)
            {
                continue;
            }

            var segment = (number, actor.Events.IndexAfter(sequenceNr - 1));
            var records = open.GetValueOrDefault(segment) ?? (open[segment] = actor.Events.After(sequenceNr - 1).GetEnumerator());
            while (records.MoveNext() && records.Current.Key < sequenceNr)
            {
                // An event without this tag.
            }

            events.Add(ActorStore.DecodeEvent(actor.Id, records.Current.Key, records.Current.Value));
            bytes += records.Current.Value.Length;
        }

        return page;
    }

    private static ActorPage CountBack(ActorStore store, RecordLog? index, PageRange range)
    {
        var (counted, pointers) = (0, 0);
        foreach (var (offset, pointer) in index?.BackFrom(range.Through) ?? [])
        {
            if (counted >= range.Max || ++pointers > MaxPointers)
            {
                return new ActorPage(offset, store.LastOffset) { Counted = counted };
            }

            var (actor, sequenceNr) = ActorStore.DecodePointer(pointer);
            counted += sequenceNr > store.Actors[actor].Marks.DeletedThrough ? 1 : 0;
        }

        return new ActorPage(0, store.LastOffset) { Counted = counted };
    }

    private static ActorPage IdsOf(ActorStore store, PageRange range)
    {
        List<string> ids = [];
        var next = Math.Max(0, range.After);
        for (; next < LastOf(range, store.Actors.Count) && ids.Count < Math.Min(range.Max, MaxItems); next++)
        {
            ids.Add(store.Actors[(int)next].Id);
        }

        return new ActorPage(next, store.Actors.Count) { Ids = ids };
    }

    private static FoundSnapshot SnapshotOf(StoredActor? actor, ActorSnapshotQuery query)
    {
        var found = actor?.Snapshots.FindLast(snapshot => query.Range.Contains(snapshot.Head));
        var data = found is null || query.Part < 1 ? default : found.Parts.After(query.Part - 1).FirstOrDefault().Value;
        return new FoundSnapshot(actor?.Marks.SnapshotWrite ?? 0, found?.Head, data);
    }
}
