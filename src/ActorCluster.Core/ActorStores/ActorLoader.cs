using ActorCluster.Core.Events;

namespace ActorCluster.Core.ActorStores;

/// <summary>Reads the records of an <see cref="ActorCursor"/>.</summary>
internal sealed class ActorLoader(EventArchive archive)
{
    private ActorStore? _store;
    private RecordLog? _log;

    public ActorState State { get; } = new(archive);

    public void Read(ref CompactReader reader, IReadOnlyList<IEventFile> files)
    {
        var kind = (ActorRecord)reader.Octet();
        switch (kind)
        {
            case ActorRecord.Store:
                _store = State.Open(reader.Text());
                (_store.LastOffset, _store.DeadPointers, _log) = (reader.Number(), reader.Number(), _store.All);
                break;
            case ActorRecord.Tag when _store is not null:
                _log = _store.OpenTag(reader.Text());
                break;
            case ActorRecord.Actor when _store is not null:
                var actor = _store.Add(reader.Text());
                actor.Marks = new(reader.Number(), reader.Number(), reader.Number(), reader.Number(), reader.Number(), reader.Number());
                State.Bytes += reader.Number();
                (actor.SnapshotBytes, _log) = (reader.Number(), actor.Events);
                break;
            case ActorRecord.Snapshot when _store?.Actors is [.., var owner]:
                var head = new SnapshotHead(reader.Number(), reader.Number(), reader.Number(), (int)reader.Number());
                owner.Keep(new StoredSnapshot(head, (int)reader.Number(), _log = new RecordLog(archive)));
                break;
            case ActorRecord.Segment when _log is not null:
                _log.Restore(new Segment(reader.Number(), reader.Bytes().ToArray()));
                break;
            case ActorRecord.FiledSegment when _log is not null:
                _log.Restore(new Segment(reader.Number(), null, EventCursor.ReadPlace(ref reader, files), (int)reader.Number()));
                break;
            default:
                throw new FormatException($"a record of persistent actors begins with {(byte)kind}");
        }
    }
}
