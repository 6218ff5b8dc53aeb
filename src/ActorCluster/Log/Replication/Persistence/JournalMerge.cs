using ActorCluster.Core.Raft;
using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Replication.Persistence;

/// <summary>Merges several journal appends into one write.</summary>
internal static class JournalMerge
{
    /// <summary>
    /// Keeps only the last hard state, and joins consecutive entries into one event. For example, "entries 5 and 6 after 4; term 3; entry 7
    /// after 6" becomes "term 3; entries 5, 6 and 7 after 4". The write is atomic, so the order of terms and entries does not matter. A
    /// compaction is given the last hard state too, because that state now precedes it.
    /// </summary>
    public static IReadOnlyList<JournalEvent> Of(IReadOnlyList<JournalAppend> appends)
    {
        if (appends.Count == 1)
        {
            return appends[0].Events;
        }

        HardStateChanged? hardState = null;
        var merged = new List<JournalEvent>();
        List<Entry>? run = null;
        foreach (var journalEvent in appends.SelectMany(append => append.Events))
        {
            switch (journalEvent)
            {
                case HardStateChanged changed:
                    hardState = changed;
                    break;
                case EntriesAppended more when run is { Count: > 0 } && more.Previous == run[^1].Id:
                    run.AddRange(more.Entries);
                    break;
                case EntriesAppended first:
                    run = [.. first.Entries];
                    merged.Add(new EntriesAppended(first.Previous, run));
                    break;
                case Compacted or SnapshotInstalled:
                    run = null;
                    merged.Add(journalEvent);
                    break;
                case Started or BelongsTo or PeerStarted:
                    merged.Add(journalEvent);
                    break;
                default:
                    throw new ArgumentOutOfRangeException(nameof(appends), journalEvent, "an event that the journal does not know");
            }
        }

        return hardState is null ? merged
            : [hardState, .. merged.Select(one => one is Compacted compacted ? compacted with { State = hardState.State } : one)];
    }
}
