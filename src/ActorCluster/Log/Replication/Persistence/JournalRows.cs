using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Persistence;

/// <summary>
/// Finds journal events to delete. Once a <see cref="JournalEvent.Compacted"/> is written, the events before it can be deleted, up to the
/// first one with an entry above its base. They are deleted in steps, so that writes never wait long.
/// </summary>
/// <param name="maxStep">The most events of one step.</param>
/// <param name="maxStepBytes">The most bytes of commands of one step, unless a single event has more.</param>
internal sealed class JournalRows(int maxStep, long maxStepBytes)
{
    /// <summary>The journal's events in order, each with its highest index (zero if it has no entries) and its payload bytes.</summary>
    private readonly Queue<(long SequenceNr, LogIndex Last, long Bytes)> _rows = new();
    private long _deletable;

    /// <summary>Records that an event is in the journal.</summary>
    public void Written(long sequenceNr, JournalEvent journalEvent)
    {
        switch (journalEvent)
        {
            case JournalEvent.EntriesAppended { Entries: { Count: > 0 } entries }:
                _rows.Enqueue((sequenceNr, entries[^1].Index, entries.Sum(entry => (long)entry.Payload.Length)));
                break;
            case JournalEvent.Compacted compacted:
                _deletable = Math.Max(_deletable, Math.Min(FirstAbove(compacted.Base.Index) ?? sequenceNr, sequenceNr) - 1);
                _rows.Enqueue((sequenceNr, LogIndex.Zero, 0));
                break;
            default:
                _rows.Enqueue((sequenceNr, LogIndex.Zero, 0));
                break;
        }
    }

    /// <summary>The sequence number through which to delete next; null if nothing is left to delete.</summary>
    public long? NextStep()
    {
        var (through, bytes) = ((long?)null, 0L);
        for (var count = 0; count < maxStep && _rows.TryPeek(out var row) && row.SequenceNr <= _deletable; count++)
        {
            bytes += row.Bytes;
            if (bytes > maxStepBytes && count > 0)
            {
                break;
            }

            through = _rows.Dequeue().SequenceNr;
        }

        return through;
    }

    /// <summary>Whether an event that is not being deleted ends with this entry or an earlier one.</summary>
    public bool HasEntriesThrough(LogIndex index) => _rows.Any(row => row.Last > LogIndex.Zero && row.Last <= index);

    private long? FirstAbove(LogIndex index)
    {
        foreach (var (sequenceNr, last, _) in _rows)
        {
            if (last > index)
            {
                return sequenceNr;
            }
        }

        return null;
    }
}
