using System.Runtime.Serialization;
using ActorCluster.Core.Raft;
using ActorCluster.Raft;
using ActorCluster.Settings;
using Microsoft.Data.Sqlite;

namespace ActorCluster;

/// <summary>Information about a cluster, read from the journal of a stopped node.</summary>
public sealed class StoppedJournal
{
    private StoppedJournal(PersistedState state) =>
        (ClusterId, Members, Last) = (state.KnownPeers.ClusterId, state.Log.Configuration, state.Log.Last);

    private StoppedJournal() => Members = Configuration.None;

    /// <summary>The ID of the cluster that the data belong to; 0 if the journal has no ID.</summary>
    public ulong ClusterId { get; }

    /// <summary>
    /// The latest configuration in the journal; empty if the node has not joined a cluster yet, or the journal cannot be read.
    /// </summary>
    public Configuration Members { get; }

    /// <summary>The last entry of the log. Of two members' journals, the one with the later entry is more up to date.</summary>
    public EntryId Last { get; }

    /// <summary>Reads the journal in a node's folder.</summary>
    /// <param name="nodeFolder">The node's own folder in the data directory.</param>
    /// <returns>Null if the journal is missing or empty, or is in a database server.</returns>
    public static StoppedJournal? Read(string nodeFolder)
    {
        var file = DataDirectory.JournalFile(nodeFolder);
        if (!File.Exists(file))
        {
            return null;
        }

        try
        {
            return Fold(file, WithoutCommands) is { } state ? new StoppedJournal(state) : null;
        }
        catch (Exception cause) when (cause is SqliteException or SerializationException or InvariantViolation)
        {
            // The node reports the problem itself when it starts.
            return new StoppedJournal();
        }
    }

    /// <returns>Null if the journal is empty.</returns>
    internal static PersistedState? Fold(string file, Func<JournalEvent, JournalEvent> keptOf, string persistenceId = "raft")
    {
        var settings = new SqliteConnectionStringBuilder { DataSource = file, Mode = SqliteOpenMode.ReadOnly, Pooling = false };
        using var connection = new SqliteConnection(settings.ConnectionString);
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText =
            "SELECT message, manifest FROM journal WHERE persistence_id = $id AND deleted = 0 ORDER BY sequence_number";
        command.Parameters.AddWithValue("$id", persistenceId);
        using var rows = command.ExecuteReader();
        var serializer = new JournalSerializer(null!);
        var state = new PersistedState();
        var isEmpty = true;
        while (rows.Read())
        {
            isEmpty = false;
            state.Apply(keptOf((JournalEvent)serializer.FromBinary((byte[])rows[0], rows.GetString(1))));
        }

        return isEmpty ? null : state;
    }

    /// <summary>Drops the payloads of commands. They make up most of a journal, and say nothing about the members.</summary>
    private static JournalEvent WithoutCommands(JournalEvent journalEvent) => journalEvent is JournalEvent.EntriesAppended appended
        ? appended with
        {
            Entries = [.. appended.Entries.Select(entry => entry.Kind == EntryKind.Command ? entry with { Payload = default } : entry)],
        }
        : journalEvent;
}
