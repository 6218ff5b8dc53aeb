using ActorCluster.Core.Events;
using ActorCluster.Core.Legacy.ActorStores;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.ActorStores;

/// <summary>Reads the records of an <see cref="ActorCursor"/>. Indexes and sizes are rebuilt from the events and snapshots.</summary>
internal sealed class ActorLoader(IStore rows)
{
    private ActorStore? _store;
    private StoredActor? _actor;
    private SnapshotHead? _snapshot;

    public ActorState State { get; } = new(rows);

    public void Read(ref CompactReader reader, IReadOnlyList<IEventFile> files)
    {
        var kind = (ActorRecord)reader.Octet();
        switch (kind)
        {
            case ActorRecord.Store:
                (_store, _actor) = (State.Open(reader.Text()), null);
                (_store.LastOffset, _) = (reader.Number(), reader.Number());
                break;
            case ActorRecord.Tag when _store is not null:
                (_, _actor) = (reader.Text(), null);
                break;
            case ActorRecord.Actor when _store is not null:
                (_actor, _snapshot) = (_store.Add(reader.Text()), null);
                (_actor.Marks, _, _) = (ActorMarks.Read(ref reader), reader.Number(), reader.Number());
                _store.Save(_actor);
                break;
            case ActorRecord.Snapshot when _actor is not null:
                (_snapshot, _) = (StoredSnapshot.ReadHead(ref reader), reader.Number());
                break;
            case ActorRecord.Segment when _store is not null:
                reader.Number();
                Add(reader.Bytes());
                break;
            case ActorRecord.FiledSegment when _store is not null:
                Add(FiledSegments.Read(ref reader, files, isIndex: _actor is null));
                break;
            default:
                throw new FormatException($"a record of persistent actors begins with {(byte)kind}");
        }
    }

    private void Add(ReadOnlyMemory<byte> segment)
    {
        if (_store is null || _actor is null)
        {
            return;
        }

        for (var reader = new CompactReader(segment); !reader.IsAtEnd;)
        {
            var (number, value) = (reader.Number(), reader.Bytes());
            if (_snapshot is { } head)
            {
                _store.AddPart(_actor, head, (int)number, value.Span);
            }
            else
            {
                _store.AddEvent(_actor, ActorRows.DecodeEvent(_actor.Id, number, value));
            }
        }

        _store.Save(_actor);
    }
}
