using System.Runtime.Serialization;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Journal;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Moving;
using ActorCluster.Journal.Segments;
using ActorCluster.Raft;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using ActorCluster.Store;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Offline;

/// <summary>
/// Recovers the state from a stopped node's folder after the cluster's majority is permanently lost. The state includes the whole log,
/// committed or not, because a write may have been acknowledged without this member learning of the commit.
/// </summary>
internal static class SalvagedState
{
    /// <param name="operations">Decodes the log.</param>
    /// <param name="nodeFolder">The stopped node's folder. Its data are not changed.</param>
    /// <param name="stores">Holds the state's store; null for memory.</param>
    /// <param name="onLoss">
    /// Called with the reason if the recovered state will be older than the node's was. The callback can throw to abort the recovery.
    /// </param>
    /// <param name="replica">If the folder is that of a space's replica: where its log is.</param>
    /// <exception cref="FormatException">The folder is in use, or does not hold a complete state.</exception>
    public static ReplicatedState Read(
        OperationCatalog operations, string nodeFolder, StoreFolder? stores, Action<string> onLoss, ReplicaSettings? replica = null)
    {
        if (OfflineDataDirectory.IsInUse(nodeFolder) is true)
        {
            throw new FormatException($"{nodeFolder} is in use: stop its node first");
        }

        var folder = new DiskFolder(DataDirectory.SnapshotsFolder(nodeFolder)) { Stores = stores };
        var files = new SnapshotFiles(folder);
        Dictionary<EntryId, Entry> successors = [];
        var (journal, problem) = DiskJournalFolder.OfLog(nodeFolder) is { Exists: true } segments
            ? JournalIn(segments, successors)
            : JournalIn(replica?.NodeFolder ?? nodeFolder, replica?.PersistenceId ?? SegmentLogs.DefaultId);
        if (journal is null && files.List().Count == 0)
        {
            throw new FormatException(problem);
        }

        var state = NewestSnapshot(journal?.Log, folder, onLoss);
        state.EventArchive.Losses.IsOnlyCopy = true;
        state.EventArchive.Losses.ReplaysThrough = long.MaxValue;
        var rest = successors.Count > 0 ? EntriesAfter(state.Applied, successors)
            : journal?.Log is { } log && log.Holds(state.Applied) ? log.Slice(state.Applied.Index.Next, log.Last.Index)
            : [];
        foreach (var entry in rest)
        {
            if (operations.Replay(entry, state) is { } unknown)
            {
                throw new FormatException($"entry {entry.Id} needs a later release of this program ({unknown})");
            }
        }

        if (journal?.KnownPeers.ClusterId is > 0 and var clusterId)
        {
            Ancestry.Keep(state.Context.Store, clusterId);
        }

        ReportLostEvents(state, onLoss);
        if ((problem ?? Shortfall(journal!, state, nodeFolder)) is { } loss)
        {
            onLoss(loss);
        }

        return state;
    }

    private static void ReportLostEvents(ReplicatedState state, Action<string> onLoss)
    {
        foreach (var log in state.Context.Get<EventStore>().AllTopics.Select(topic => topic.Log))
        {
            log.Chunks.ForEach(log.Probe);
        }

        foreach (var lost in state.EventArchive.Losses.List())
        {
            onLoss($"offsets {lost.First} to {lost.Last} of topic '{lost.Topic}' are lost, because their file is damaged or missing");
        }
    }

    private static IEnumerable<Entry> EntriesAfter(EntryId id, Dictionary<EntryId, Entry> successors)
    {
        for (; successors.TryGetValue(id, out var next); id = next.Id)
        {
            yield return next;
        }
    }

    /// <summary>A later append replaces an earlier one after the same entry, as it does in the log.</summary>
    private static void AddSuccessors(List<EventRow> rows, Dictionary<EntryId, Entry> successors)
    {
        var serializer = new JournalSerializer(null!);
        foreach (var append in rows.Select(row => serializer.FromBinary(row.Message, row.Manifest)).OfType<JournalEvent.EntriesAppended>())
        {
            var previous = append.Previous;
            foreach (var entry in append.Entries)
            {
                successors[previous] = entry;
                previous = entry.Id;
            }
        }
    }

    /// <summary>
    /// Of a damaged journal, returns the events before the first lost one. All its intact entries go into <paramref name="successors"/>,
    /// by the entry before each, because a snapshot may cover the damage.
    /// </summary>
    private static (PersistedState? Journal, string? Problem) JournalIn(DiskJournalFolder segments, Dictionary<EntryId, Entry> successors)
    {
        try
        {
            var scan = new JournalScan(segments);
            AddSuccessors(scan.Damage is null ? [] : scan.Rows, successors);
            var intact = scan.Rows.TakeWhile(row => scan.Damage is null || row.SequenceNr < scan.Damage.FirstLost);
            return StoppedJournal.Fold(intact, whole => whole) is { Log.Last.Index.Value: > 0 } journal
                ? (journal, scan.Damage?.Problem)
                : (null, scan.Damage?.Problem ?? $"{segments.Path} has no entries");
        }
        catch (Exception cause) when (cause is IOException or SerializationException or InvariantViolation)
        {
            return (null, $"{segments.Path} cannot be read: {cause.Message.TrimEnd('.')}");
        }
    }

    private static (PersistedState? Journal, string? Problem) JournalIn(string folder, string persistenceId)
    {
        var file = DataDirectory.JournalFile(folder);
        if (!DiskPath.Exists(file))
        {
            return (null, $"{folder} has no journal: it is not one node's own folder, such as data/n1, or the journal is in a server");
        }

        try
        {
            using var stored = new StoredSqlite(file, SqliteOpenMode.ReadOnly);
            var mark = JournalMark.Read(SqlMarks.FolderOf(folder, persistenceId)) ?? default;
            var rows = stored.Read(persistenceId).Where(row => row.SequenceNr > mark.Deleted).ToList();
            return StoppedJournal.Fold(rows, whole => whole) is { Log.Last.Index.Value: > 0 } journal
                ? (journal, rows[^1].SequenceNr < mark.Flushed ? $"{file} has lost its end, after entry {journal.Log.Last.Index}" : null)
                : (null, $"{file} has no entries");
        }
        catch (Exception cause) when (cause is SqliteException or SerializationException or InvariantViolation)
        {
            var isDamage = cause is not SqliteException sqlite || SqliteDamage.IsReportedBy(sqlite);
            var advice = isDamage ? "" : "; it needs its journal.db-wal, in a folder that can be written";
            return (null, $"{file} cannot be read: {cause.Message.TrimEnd('.')}{advice}");
        }
    }

    private static string? Shortfall(PersistedState journal, ReplicatedState state, string folder)
    {
        var applied = Math.Max(state.Applied.Index.Value, AppliedMark.In(folder, journal.KnownPeers.DataId)?.Index.Value ?? 0);
        return applied > journal.Log.Last.Index.Value
            ? $"the journal ends at entry {journal.Log.Last.Index}, but the node had applied {applied}: a file of it may be missing"
            : null;
    }

    /// <summary>
    /// Loads the newest intact snapshot that the log continues from, or that is ahead of the log. Falling back to an older snapshot is
    /// reported as a loss.
    /// </summary>
    private static ReplicatedState NewestSnapshot(RaftLog? log, DiskFolder folder, Action<string> onLoss)
    {
        var files = new SnapshotFiles(folder);
        var (problem, damage) = ($"{files.Path} has no whole snapshot that fits the journal", "");
        var fits = files.List().ToLookup(id => log is null || log.Holds(id.Last) || id.Last.CompareTo(log.Last) > 0);
        if ((FirstIntact(fits[true]) ?? (log?.Base == EntryId.Zero ? new ReplicatedState() : null)) is { } state)
        {
            if (log is null && damage != "")
            {
                onLoss($"the newest whole snapshot ends with entry {state.Applied.Index}{damage}");
            }

            return state;
        }

        // The caller reports the events of missing files.
        files = new SnapshotFiles(folder) { ChecksEventFiles = false };
        if (FirstIntact(fits[true]) is { } incomplete)
        {
            return incomplete;
        }

        var older = FirstIntact(fits[false]) ?? throw new FormatException(problem + damage);
        onLoss($"{problem}{damage}; an older one ends with entry {older.Applied.Index}");
        return older;

        ReplicatedState? FirstIntact(IEnumerable<SnapshotId> ids)
        {
            foreach (var id in ids)
            {
                try
                {
                    return files.Load(id).State;
                }
                catch (Exception cause) when (cause is IOException or FormatException)
                {
                    damage += $"; {Path.GetFileName(files.PathOf(id))}: {cause.Message}";
                }
            }

            return null;
        }
    }
}
