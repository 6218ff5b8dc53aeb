using System.Text;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using static ActorCluster.Core.ActorStores.ActorRows;

namespace ActorCluster.Core.ActorStores;

/// <summary>Changes the <see cref="ActorRows"/> of one store. The caller saves an actor after changing it.</summary>
internal sealed class ActorStore
{
    private const int MaxPointerBytes = 20;

    private readonly IStore _store;
    private long _lastSlot;

    public ActorStore(IStore store, string name)
    {
        (_store, Rows) = (store, new ActorRows(store, name));
        if (store.Get(Heads, Rows.Key()) is { } row)
        {
            var reader = new CompactReader(row);
            (LastOffset, ActorCount, _lastSlot, Bytes) = (reader.Number(), reader.Number(), reader.Number(), reader.Number());
        }
    }

    public ActorRows Rows { get; }

    public long LastOffset { get; set; }

    public long ActorCount { get; private set; }

    /// <summary>Of all events and snapshots; the same on every node.</summary>
    public long Bytes { get; private set; }

    /// <summary>Writes the counters for a checkpoint.</summary>
    public void Flush()
    {
        var row = new RecordWriter();
        row.Numbers(LastOffset, ActorCount, _lastSlot, Bytes);
        _store.Put(Heads, Rows.Key(), row.Written.Span);
    }

    public StoredActor Add(string id)
    {
        _store.Put(Ids, Rows.Key().Number(ActorCount), Encoding.UTF8.GetBytes(id));
        return new StoredActor(id, ActorCount++);
    }

    public void Save(StoredActor actor) => _store.Put(Actors, Rows.Key().Text(actor.Id), actor.Encode());

    public void Append(StoredActor actor, AppendEvents append)
    {
        var marks = actor.Marks;
        actor.Marks = marks with
        {
            Highest = append.Last,
            DeletedThrough = marks.Highest == 0 ? append.First - 1 : marks.DeletedThrough,
            Writer = append.Writer,
            FormerWriter = append.Writer == marks.Writer ? marks.FormerWriter : marks.Writer,
            EventWrite = append.Write,
        };
        foreach (var each in append.Events)
        {
            var tags = each.Tags.Count > 1 ? [.. each.Tags.Distinct()] : each.Tags;
            AddEvent(actor, new(actor.Id, each.SequenceNr, ++LastOffset, tags, each.Body));
        }
    }

    public void AddEvent(StoredActor actor, ActorEvent added)
    {
        Span<byte> room = stackalloc byte[MaxPointerBytes];
        var pointer = CompactWriter.Into(room);
        pointer.Number(actor.Number);
        pointer.Number(added.SequenceNr);
        _store.Put(All, Rows.Key().Number(added.Offset), room[..pointer.Length]);
        var record = new RecordWriter();
        record.Begin(added.Body.Length + 64, 0);
        record.Numbers(added.Offset, added.Tags.Count);
        foreach (var tag in added.Tags)
        {
            record.Text(tag);
            _store.Put(Tagged, Rows.Key().Text(tag).Number(added.Offset), room[..pointer.Length]);
        }

        record.Bytes(added.Body.Span);
        _store.Put(ActorRows.Events, Rows.Key().Number(actor.Number).Number(added.SequenceNr), record.Written.Span);
        actor.EventBytes += Count(SizeOf(added.SequenceNr, record.Written.Span));
    }

    public void Delete(StoredActor actor, DeleteEvents delete)
    {
        var through = Math.Min(delete.Through, actor.Marks.Highest);
        foreach (var (sequenceNr, record) in Rows.EventsOf(actor, 0, through))
        {
            var deleted = DecodeEvent(actor.Id, sequenceNr, record);
            foreach (var tag in deleted.Tags)
            {
                _store.Delete(Tagged, Rows.Key().Text(tag).Number(deleted.Offset));
            }

            _store.Delete(All, Rows.Key().Number(deleted.Offset));
            _store.Delete(ActorRows.Events, Rows.Key().Number(actor.Number).Number(sequenceNr));
            actor.EventBytes += Count(-SizeOf(sequenceNr, record));
        }

        actor.Marks = actor.Marks with { DeletedThrough = through };
    }

    /// <summary>A first part drops the unfinished snapshot, and a last part replaces a snapshot of the same sequence number.</summary>
    public void AddPart(StoredActor actor, SnapshotHead head, int part, ReadOnlySpan<byte> data)
    {
        if (part == 1)
        {
            DropParts(actor, actor.Unfinished);
            actor.Unfinished = new StoredSnapshot(head, 0, ++_lastSlot, 0);
        }

        var bytes = Count(SizeOf(part, data));
        var snapshot = actor.Unfinished! with { Arrived = part, Bytes = actor.Unfinished.Bytes + bytes };
        _store.Put(Parts, Rows.Key().Number(snapshot.Slot).Number(part), data);
        actor.SnapshotBytes += bytes;
        actor.Unfinished = part < head.Parts ? snapshot : null;
        if (actor.Unfinished is null)
        {
            var (key, row) = (Rows.Key().Number(actor.Number).Number(head.SequenceNr), new RecordWriter());
            DropParts(actor, _store.Get(Snapshots, key) is { } earlier ? StoredSnapshot.Read(new(earlier)) : null);
            snapshot.Write(row);
            _store.Put(Snapshots, key, row.Written.Span);
        }
    }

    public void Delete(StoredActor actor, SnapshotRange range)
    {
        DropParts(actor, actor.Unfinished);
        actor.Unfinished = null;
        foreach (var snapshot in Rows.SnapshotsOf(actor, range.MaxSequenceNr).Where(snapshot => range.Contains(snapshot.Head)))
        {
            DropParts(actor, snapshot);
            _store.Delete(Snapshots, Rows.Key().Number(actor.Number).Number(snapshot.Head.SequenceNr));
        }
    }

    /// <summary>Quotas count a record as every release has: by its size in a backup.</summary>
    private static long SizeOf(long number, ReadOnlySpan<byte> value)
    {
        var size = CompactWriter.Counting();
        size.Number(number);
        size.Bytes(value);
        return size.Length;
    }

    private long Count(long bytes)
    {
        Bytes += bytes;
        return bytes;
    }

    private void DropParts(StoredActor actor, StoredSnapshot? snapshot)
    {
        actor.SnapshotBytes += Count(-(snapshot?.Bytes ?? 0));
        for (var part = 1; part <= snapshot?.Arrived; part++)
        {
            _store.Delete(Parts, Rows.Key().Number(snapshot.Slot).Number(part));
        }
    }
}
