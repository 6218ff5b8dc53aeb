using ActorCluster.Hocon;
using Akka.Configuration;

namespace ActorCluster.Tests.Journal;

/// <summary>The journal plugins that share files: each must do what the other does.</summary>
public enum JournalPlugin
{
    /// <summary>ActorCluster's own.</summary>
    BuiltIn,

    /// <summary>Akka.Persistence.Sql.</summary>
    Sql,
}

internal static class JournalPlugins
{
    public const string Path = "akka.persistence.journal.under-test";

    /// <summary>The section of a plugin, and nothing else: all other settings are the plugin's own defaults.</summary>
    public static Config Config(JournalPlugin plugin, string file, string path = Path, string more = "") =>
        ConfigurationFactory.ParseString($$"""
        akka.persistence.journal.plugin = "{{path}}"
        {{path}} {
          class = "{{Class(plugin)}}"
          connection-string = {{HoconWriter.Quote($"Data Source={file}")}}
          provider-name = "SQLite.MS"
          {{more}}
        }
        akka.loglevel = OFF
        """);

    private static string Class(JournalPlugin plugin) => plugin == JournalPlugin.BuiltIn
        ? "ActorCluster.Journal.SqliteJournal, ActorCluster"
        : "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql";
}
