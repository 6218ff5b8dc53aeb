using ActorCluster.Journal.Segments;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Actor.Setup;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Journal.Marked;

/// <summary>Locates the marks of an SQL journal. An actor system has this setup if its node uses such a journal.</summary>
internal sealed class SqlMarks(NodeSettings settings) : Setup
{
    private const string Plugin = "akka.persistence.journal.marked";

    /// <returns>Null for the segment journal.</returns>
    public static SqlMarks? Of(ActorSystem? system) => system?.Settings.Setup.Get<SqlMarks>().GetOrElse(null!);

    /// <summary>The plugin of the logs and the registers; empty for the default one.</summary>
    public static string PluginOf(ActorSystem system) => Of(system) is null ? "" : Plugin;

    /// <summary>The mark has a name of its own, so that it is not taken for a segment journal that has lost its files.</summary>
    public static DiskJournalFolder FolderOf(string nodeFolder, string persistenceId)
    {
        var segments = SegmentLogs.FolderOf(nodeFolder, persistenceId);
        return segments with { MarkPath = Path.Combine(segments.Parent, $"sql-{Path.GetFileName(segments.MarkPath)}") };
    }

    public DiskJournalFolder FolderOf(string persistenceId) => FolderOf(settings.DataDirectory, persistenceId);

    /// <summary>Akka.Persistence.Sql never responds if it cannot read its file's schema, so it would not report that damage.</summary>
    /// <returns>Null if the schema is intact, or cannot be read for another reason.</returns>
    public SqliteException? FindSchemaDamage()
    {
        if (!settings.Journal.IsFileOfSqlPlugin)
        {
            return null;
        }

        try
        {
            using var connection = new SqliteConnection($"{settings.Journal.ConnectionString};Mode=ReadOnly;Pooling=False");
            connection.Open();
            using var command = new SqliteCommand("SELECT COUNT(*) FROM sqlite_master", connection);
            command.ExecuteScalar();
            return null;
        }
        catch (SqliteException cause)
        {
            return SqliteDamage.IsReportedBy(cause) && SqliteDamage.IsConfirmed(DataDirectory.JournalFile(settings.DataDirectory))
                ? cause
                : null;
        }
    }

    /// <summary>Names an ID's events in messages.</summary>
    public string PlaceOf(string persistenceId) =>
        $"{DataDirectory.JournalPlace(settings)}, table {settings.Journal.Table}, persistence id {persistenceId}";
}
