using ActorCluster.Settings;
using ActorCluster.Store;

namespace ActorCluster.Hosting;

/// <summary>Loads a node's libraries before it starts. A failure at their first use would look like one of the disk.</summary>
internal static class RequiredLibraries
{
    /// <exception cref="SettingsException">SQLite, RocksDB or the SQL journal's package cannot be loaded.</exception>
    public static void Load(NodeSettings settings)
    {
        List<SettingsError> errors = [];
        if (NativeLibraries.SqliteProblem() is { } sqlite)
        {
            errors.Add(new("actorcluster.data-directory", settings.DataDirectory, $"its files need SQLite, but {sqlite}"));
        }

        if (settings.Store.IsOnDisk && Rocks.IsIncluded && Rocks.LoadProblem is { } rocks)
        {
            errors.Add(new("actorcluster.store.engine", "rocksdb", $"{rocks}. The engine 'memory' does not need it"));
        }

        // The start would otherwise move the node's events into a journal that it cannot run.
        if (!settings.Journal.IsBuiltIn && SqlPlugin.Find() is null)
        {
            errors.Add(SqlPlugin.MissingFor(settings.Journal));
        }

        if (errors.Count > 0)
        {
            throw new SettingsException(errors);
        }
    }
}
