using System.Runtime.Serialization;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Journal;
using ActorCluster.Journal.Moving;
using ActorCluster.Journal.Segments;
using ActorCluster.Raft;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using Microsoft.Data.Sqlite;

namespace ActorCluster;

/// <summary>Information about a cluster, read from the journal of a stopped node.</summary>
internal sealed class StoppedJournal
{
    private StoppedJournal(Promises promises)
    {
        ClusterId = promises.ClusterId;
        Members = promises.Members;
        Last = promises.Last;
        IsBlank = ClusterId == 0 && Last == EntryId.Zero && promises.Known.Members.Count == 0;
    }

    private StoppedJournal() => Members = Configuration.None;

    /// <summary>The ID of the cluster that the data belong to; 0 if the journal has no ID.</summary>
    public ulong ClusterId { get; }

    /// <summary>
    /// The latest configuration in the journal; empty if the node has not joined a cluster yet, or the journal cannot be read.
    /// </summary>
    public Configuration Members { get; }

    /// <summary>The last entry of the log. Of two members' journals, the one with the later entry is more up to date.</summary>
    public EntryId Last { get; }

    /// <summary>Whether the journal is intact, and its node has neither created nor joined a cluster.</summary>
    public bool IsBlank { get; }

    /// <summary>Reads the journal in a node's folder.</summary>
    /// <param name="nodeFolder">The node's own folder in the data directory.</param>
    /// <returns>Null if the journal is missing or empty, or is in a database server.</returns>
    public static StoppedJournal? Read(string nodeFolder)
    {
        try
        {
            if (DiskJournalFolder.OfLog(nodeFolder) is { Exists: true } segments)
            {
                var scan = new JournalScan(segments);
                return scan.Damage is null ? Of(scan.Rows)
                    : scan.Damage.Summary is { } summary ? new StoppedJournal(PromiseCopy.Decode(summary))
                    : new StoppedJournal();
            }

            using var file = new StoredSqlite(DataDirectory.JournalFile(nodeFolder), SqliteOpenMode.ReadOnly);
            return File.Exists(file.Place) ? Of(file.Read(SegmentLogs.DefaultId)) : null;
        }
        catch (Exception cause) when (cause is SqliteException or SerializationException or InvariantViolation or IOException
            or UnauthorizedAccessException)
        {
            // The node reports the problem itself when it starts.
            return new StoppedJournal();
        }
    }

    /// <returns>Null if the journal is empty.</returns>
    internal static PersistedState? Fold(IEnumerable<EventRow> rows, Func<JournalEvent, JournalEvent> keptOf)
    {
        var serializer = new JournalSerializer(null!);
        PersistedState? state = null;
        foreach (var row in rows)
        {
            (state ??= new()).Apply(keptOf((JournalEvent)serializer.FromBinary(row.Message, row.Manifest)));
        }

        return state;
    }

    private static StoppedJournal? Of(IEnumerable<EventRow> rows) =>
        Fold(rows, WithoutCommands) is { } state ? new StoppedJournal(Promises.Of(state)) : null;

    /// <summary>Drops the payloads of commands. They make up most of a journal, and say nothing about the members.</summary>
    private static JournalEvent WithoutCommands(JournalEvent journalEvent) => journalEvent is JournalEvent.EntriesAppended appended
        ? appended with
        {
            Entries = [.. appended.Entries.Select(entry => entry.Kind == EntryKind.Command ? entry with { Payload = default } : entry)],
        }
        : journalEvent;
}
