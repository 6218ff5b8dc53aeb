using System.Reflection;
using Akka.Actor.Setup;
using Akka.Configuration;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Settings;

/// <summary>Finds Akka.Persistence.Sql, which comes in a package of its own. A node with a built-in journal never loads it.</summary>
internal static class SqlPlugin
{
    /// <summary>Not the default ID, which an application's own journals inherit.</summary>
    public const string Id = "actorcluster-journal";

    private const string Package = "ActorCluster.SqlJournal";

    /// <summary>The error of a node that needs the package and lacks it.</summary>
    public static SettingsError MissingFor(JournalSettings journal)
    {
        var version = typeof(SqlPlugin).Assembly.GetName().Version!.ToString(fieldCount: 3);
        var reference = $"""<PackageReference Include="{Package}" Version="{version}" />""";
        var rule = $"needs the package {Package}, because this node's journal is in an SQL database. Add to the project: {reference}";
        return new("actorcluster.journal", journal.Provider, rule);
    }

    /// <returns>Null if the application does not reference the package.</returns>
    public static SqlPluginAttribute? Find()
    {
        try
        {
            return Assembly.Load(Package).GetCustomAttributes<SqlPluginAttribute>().Single();
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    /// <exception cref="SettingsException">The application does not reference the package.</exception>
    public static SqlPluginAttribute Load(JournalSettings journal) => Find() ?? throw new SettingsException([MissingFor(journal)]);

    /// <summary>Pooled connections outlive their node. The next node of the process would use them even if the file was moved.</summary>
    public static void CloseConnections(JournalSettings journal)
    {
        using var connection = new SqliteConnection(journal.ConnectionString);
        SqliteConnection.ClearPool(connection);
    }
}

/// <summary>The entry point of the SQL journal's package. An application only references the package, and names a database.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal abstract class SqlPluginAttribute : Attribute
{
    /// <summary>The default settings of Akka.Persistence.Sql.</summary>
    public abstract Config Defaults { get; }

    /// <summary>Makes the plugin empty the drive's cache on macOS. SQLite's connection string has no key for that.</summary>
    public abstract ActorSystemSetup AddFullFlush(ActorSystemSetup setup, JournalSettings journal);
}
