using ActorCluster.Settings;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using LinqToDB;

[assembly: ActorCluster.SqlJournal.SqlPersistence]

namespace ActorCluster.SqlJournal;

/// <summary>Gives a node the parts of Akka.Persistence.Sql that its settings cannot name.</summary>
internal sealed class SqlPersistenceAttribute : SqlPluginAttribute
{
    public override Config Defaults => SqlPersistence.DefaultConfiguration;

    public override ActorSystemSetup AddFullFlush(ActorSystemSetup setup, JournalSettings journal)
    {
        var options = new DataOptions().UseConnectionString(journal.Provider, journal.ConnectionString);
        var plugins = new MultiDataOptionsSetup();
        plugins.AddDataOptions(SqlPlugin.Id, options.UseAfterConnectionOpened(connection =>
        {
            using var command = connection.CreateCommand();
            command.CommandText = "PRAGMA fullfsync = ON";
            command.ExecuteNonQuery();
        }));
        return setup.And(plugins);
    }
}
