using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.ActorStores;

/// <summary>
/// Writes the actors out from a snapshot of the store. Each of the records 1 to 4 begins a list of rows, whose segments follow it. Only
/// earlier releases read the indexes, and only they wrote record 6.
/// <code>
/// record  := 1 store last-offset dead-pointers             the index of all its events
///          | 2 tag
///          | 3 id marks(6 numbers) bytes snapshot-bytes    the actor's events
///          | 4 identity sequence-number ticks parts arrived     a snapshot of that actor
///          | 5 last content | 6 last file position length skip
/// content := (number value)…
/// </code>
/// </summary>
internal sealed class ActorCursor(IStoreSnapshot snapshot, (string Name, long LastOffset)[] stores) : IRecordSource
{
    private const int SegmentBytes = 32 << 10;

    private readonly IEnumerator<RecordWriter> _records =
        stores.SelectMany(store => RecordsOf(new ActorRows(snapshot, store.Name), store.Name, store.LastOffset)).GetEnumerator();

    public bool Write(RecordWriter block, int size)
    {
        while (block.Length < size)
        {
            if (!_records.MoveNext())
            {
                return false;
            }

            block.Raw(_records.Current.Written.Span);
        }

        return true;
    }

    public void Dispose()
    {
        _records.Dispose();
        snapshot.Dispose();
    }

    private static IEnumerable<RecordWriter> RecordsOf(ActorRows rows, string name, long lastOffset) =>
        List(Head(ActorRecord.Store, name, lastOffset, 0), rows.Pointers(null, 0, lastOffset))
            .Concat(rows.Tags().SelectMany(tag => List(Head(ActorRecord.Tag, tag), rows.Pointers(tag, 0, lastOffset))))
            .Concat(rows.IdsFrom(0).SelectMany(id => RecordsOf(rows, rows.Find(id)!)));

    private static IEnumerable<RecordWriter> RecordsOf(ActorRows rows, StoredActor actor)
    {
        var head = Head(ActorRecord.Actor, actor.Id);
        actor.Marks.Write(head);
        head.Numbers(actor.Bytes, actor.SnapshotBytes);
        var snapshots = rows.SnapshotsOf(actor).Reverse().Append(actor.Unfinished).OfType<StoredSnapshot>();
        return List(head, rows.EventsOf(actor, 0, long.MaxValue)).Concat(snapshots.SelectMany(each => List(
            Head(ActorRecord.Snapshot, null, each.Head.Identity, each.Head.SequenceNr, each.Head.Ticks, each.Head.Parts, each.Arrived),
            rows.PartsOf(each))));
    }

    private static IEnumerable<RecordWriter> List(RecordWriter head, IEnumerable<(long Number, byte[] Value)> rows)
    {
        yield return head;
        using var row = rows.GetEnumerator();
        for (var hasRow = row.MoveNext(); hasRow;)
        {
            var (content, last) = (new RecordWriter(), 0L);
            for (; hasRow && content.Length < SegmentBytes; hasRow = row.MoveNext())
            {
                content.Number(last = row.Current.Number);
                content.Bytes(row.Current.Value);
            }

            var segment = Head(ActorRecord.Segment, null, last);
            segment.Bytes(content.Written.Span);
            yield return segment;
        }
    }

    private static RecordWriter Head(ActorRecord kind, string? name, params ReadOnlySpan<long> numbers)
    {
        var record = new RecordWriter();
        record.Octet((byte)kind);
        if (name is not null)
        {
            record.Text(name);
        }

        record.Numbers(numbers);
        return record;
    }
}

internal enum ActorRecord : byte
{
    Store = 1,
    Tag = 2,
    Actor = 3,
    Snapshot = 4,
    Segment = 5,
    FiledSegment = 6,
}
