using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Journal.Segments;
using ActorCluster.Snapshots;

namespace ActorCluster.Replication.Persistence;

/// <summary>Knows where a segment journal has the payloads of large entries, so that their events need not be written again.</summary>
internal sealed class EntryFiles(SegmentLogs logs, string persistenceId) : IEntryFiles
{
    private readonly Lock _gate = new();
    private readonly Dictionary<EntryId, (long SequenceNr, int Offset)> _places = [];

    public void Written(long sequenceNr, JournalEvent journalEvent)
    {
        if (journalEvent is not JournalEvent.EntriesAppended(var previous, var entries))
        {
            return;
        }

        var counting = CompactWriter.Counting();
        EntryCoding.Write(ref counting, previous);
        counting.Number(entries.Count);
        for (var i = 0; i < entries.Count; i++)
        {
            EntryCoding.Write(ref counting, entries[i], i == 0 ? previous.Term : entries[i - 1].Term);
            if (entries[i].Payload.Length is >= IEntryFiles.SmallestPayloadBytes and var bytes)
            {
                using var locked = _gate.EnterScope();
                _places[entries[i].Id] = (sequenceNr, RowFrame.HeaderSize + counting.Length - bytes);
            }
        }
    }

    public void Deleted(long throughSequenceNr)
    {
        using var locked = _gate.EnterScope();
        foreach (var (entry, _) in _places.Where(each => each.Value.SequenceNr <= throughSequenceNr))
        {
            _places.Remove(entry);
        }
    }

    public EntryPlace? Find(EntryId entry) =>
        EventOf(entry) is var (sequenceNr, offset) && logs[persistenceId].Find(sequenceNr) is { } place
            ? new(place.Segment, place.SegmentBytes, place.Position + offset)
            : null;

    public SealedSegment? Seal(long segment)
    {
        var log = logs[persistenceId];
        return log.Seal(segment) is { Hash: { } hash } file ? new(Path.Combine(log.Folder.Path, file.Name), file.Length, hash) : null;
    }

    private (long SequenceNr, int Offset)? EventOf(EntryId entry)
    {
        using var locked = _gate.EnterScope();
        return _places.TryGetValue(entry, out var place) ? place : null;
    }
}
