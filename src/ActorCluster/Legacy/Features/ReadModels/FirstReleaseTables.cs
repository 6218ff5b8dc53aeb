using System.Text.RegularExpressions;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.Legacy.ReadModels;

/// <summary>Brings the first release's file of read models up to date.</summary>
internal static partial class FirstReleaseTables
{
    public static void AddColumns(ModelDatabase database)
    {
        if (database.Ask("SELECT 1 FROM pragma_table_info('_projections') WHERE name = 'build'") is null)
        {
            Array.ForEach(ModelRecord.LaterColumns, column => database.Execute($"ALTER TABLE _projections ADD {column}"));
        }
    }

    public static void DropUndeclared(ModelDatabase database, IReadOnlyList<IReadModel> declared)
    {
        var tables = database.Rows("SELECT name, sql FROM sqlite_master WHERE type = 'table'")
            .Where(row => TableOfProjection().IsMatch((string)row[1]!)).Select(row => (string)row[0]!)
            .Except(declared.OfType<ReadModelSettings>().Select(model => model.Table), StringComparer.OrdinalIgnoreCase)
            .Except(database.Names("SELECT name FROM _tables"))
            .ToList();
        tables.ForEach(table => database.Execute($"DROP TABLE \"{table}\""));
    }

    /// <summary>The first release noted neither the table of a declaration nor its text.</summary>
    public static void Adopt(ModelDatabase database, IReadOnlyList<IReadModel> declared)
    {
        foreach (var model in declared.OfType<ReadModelSettings>().Where(each => ModelRecord.Find(database, each.Name) is { Tables: [] }))
        {
            const string Own = "INSERT OR IGNORE INTO _tables SELECT name, $0 FROM sqlite_master WHERE name = $1 COLLATE NOCASE";
            var (hash, json) = Declaration.Of(model);
            database.Execute("UPDATE _projections SET definition = $0 WHERE name = $1 AND declaration = $2", json, model.Name, hash);
            if (database.Execute(Own, model.Name, model.Table) == 0)
            {
                database.Drop(model.Name);
            }
        }
    }

    /// <summary>How the first release made a declared table. Tables that were made by hand look otherwise, and stay.</summary>
    [GeneratedRegex("""^CREATE TABLE "[^"]+" \(("[^"]+" (TEXT|INTEGER|REAL)( NOT NULL PRIMARY KEY)?(, )?)+\)$""")]
    private static partial Regex TableOfProjection();
}
