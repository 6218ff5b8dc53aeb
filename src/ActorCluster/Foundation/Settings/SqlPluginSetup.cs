using System.Runtime.CompilerServices;
using Akka.Actor.Setup;
using Akka.Persistence.Sql.Config;
using LinqToDB;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Settings;

/// <summary>Makes Akka.Persistence.Sql empty the drive's cache on macOS. SQLite's connection string has no key for that.</summary>
internal static class SqlPluginSetup
{
    /// <summary>Not the default ID, which an application's own journals inherit.</summary>
    public const string PluginId = "actorcluster-journal";

    /// <summary>Not inlined, so that other nodes do not load the plugin.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static ActorSystemSetup AddTo(ActorSystemSetup setup, JournalSettings journal)
    {
        CloseConnections(journal);
        var options = new DataOptions().UseConnectionString(journal.Provider, journal.ConnectionString);
        var plugins = new MultiDataOptionsSetup();
        plugins.AddDataOptions(PluginId, options.UseAfterConnectionOpened(connection =>
        {
            using var command = connection.CreateCommand();
            command.CommandText = "PRAGMA fullfsync = ON";
            command.ExecuteNonQuery();
        }));
        return setup.And(plugins);
    }

    /// <summary>Pooled connections outlive their node. The next node of the process would use them even if the file was moved.</summary>
    public static void CloseConnections(JournalSettings journal)
    {
        using var connection = new SqliteConnection(journal.ConnectionString);
        SqliteConnection.ClearPool(connection);
    }
}
