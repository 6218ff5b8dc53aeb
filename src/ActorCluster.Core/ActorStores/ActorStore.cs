using ActorCluster.Core.Events;

namespace ActorCluster.Core.ActorStores;

/// <summary>
/// The actors of one store. Each has its events to itself; an index of all events and one for each tag point to them.
/// <code>
/// event   := offset count tag… body       under its sequence number
/// pointer := actor sequence-number        under the event's offset
/// </code>
/// </summary>
internal sealed class ActorStore(EventArchive archive)
{
    private const int MaxPointerBytes = 20;

    private readonly Dictionary<string, StoredActor> _byId = [];
    private readonly List<StoredActor> _actors = [];

    public IReadOnlyList<StoredActor> Actors => _actors;

    public RecordLog All { get; } = new(archive);

    public Dictionary<string, RecordLog> Tags { get; } = [];

    public long LastOffset { get; set; }

    /// <summary>About how many deleted events this node's indexes still point to. No answer depends on it.</summary>
    public long DeadPointers { get; set; }

    public long PendingBytes => Indexes.Concat(LogsOfActors()).Sum(log => log.BytesInMemory) + (IsSweepDue ? All.Bytes : 0);

    private bool IsSweepDue =>
        DeadPointers > 0 && DeadPointers > _actors.Sum(actor => (double)actor.Marks.Highest - actor.Marks.DeletedThrough);

    private IEnumerable<RecordLog> Indexes => Tags.Values.Append(All);

    public static (int Actor, long SequenceNr) DecodePointer(ReadOnlyMemory<byte> pointer)
    {
        var reader = new CompactReader(pointer);
        return ((int)reader.Number(), reader.Number());
    }

    public static ActorEvent DecodeEvent(string id, long sequenceNr, ReadOnlyMemory<byte> record)
    {
        var reader = new CompactReader(record);
        var (offset, tags) = (reader.Number(), new string[reader.Count()]);
        for (var i = 0; i < tags.Length; i++)
        {
            tags[i] = reader.Text();
        }

        return new ActorEvent(id, sequenceNr, offset, tags, reader.Bytes());
    }

    public StoredActor? Find(string id) => _byId.GetValueOrDefault(id);

    public StoredActor Add(string id)
    {
        _actors.Add(_byId[id] = new StoredActor(id, _actors.Count, archive));
        return _actors[^1];
    }

    public RecordLog OpenTag(string tag) => Tags.GetValueOrDefault(tag) ?? (Tags[tag] = new RecordLog(archive));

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
        var record = new RecordWriter();
        Span<byte> room = stackalloc byte[MaxPointerBytes];
        foreach (var each in append.Events)
        {
            var pointer = CompactWriter.Into(room);
            pointer.Number(actor.Number);
            pointer.Number(each.SequenceNr);
            All.Append(++LastOffset, room[..pointer.Length]);
            var tags = each.Tags.Count > 1 ? [.. each.Tags.Distinct()] : each.Tags;
            record.Begin(each.Body.Length + 64, 0);
            record.Numbers(LastOffset, tags.Count);
            for (var i = 0; i < tags.Count; i++)
            {
                record.Text(tags[i]);
                OpenTag(tags[i]).Append(LastOffset, room[..pointer.Length]);
            }

            record.Bytes(each.Body.Span);
            actor.Events.Append(each.SequenceNr, record.Written.Span);
        }
    }

    public void Delete(StoredActor actor, DeleteEvents delete)
    {
        var through = Math.Min(delete.Through, actor.Marks.Highest);
        actor.Events.Trim(through);
        DeadPointers += Math.Min(through - actor.Marks.DeletedThrough, LastOffset);
        actor.Marks = actor.Marks with { DeletedThrough = through };
    }

    /// <param name="maySweep">Whether the indexes may be rewritten without their dead pointers, once those are the greater part.</param>
    public void Plan(List<SegmentMove> moves, IReadOnlySet<IEventFile> sparse, bool maySweep)
    {
        Func<ReadOnlyMemory<byte>, bool>? isAlive = null;
        if (maySweep && IsSweepDue)
        {
            long[] deleted = [.. _actors.Select(actor => actor.Marks.DeletedThrough)];
            isAlive = pointer => DecodePointer(pointer) is var (actor, sequenceNr) && sequenceNr > deleted[actor];
            DeadPointers = 0;
        }

        foreach (var (tag, _) in Tags.Where(tag => maySweep && tag.Value.Bytes == 0).ToList())
        {
            Tags.Remove(tag);
        }

        foreach (var index in Indexes)
        {
            index.Plan(moves, sparse, isAlive);
        }

        foreach (var log in LogsOfActors())
        {
            log.Plan(moves, sparse);
        }
    }

    private IEnumerable<RecordLog> LogsOfActors()
    {
        foreach (var actor in _actors)
        {
            yield return actor.Events;
            foreach (var snapshot in actor.AllSnapshots)
            {
                yield return snapshot.Parts;
            }
        }
    }
}
