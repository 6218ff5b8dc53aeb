using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels;

/// <summary>
/// Tells damage from the work of other programs, which do not update checksums. They may add tables, indexes and views. Only the node may
/// change the rows of a read model.
/// </summary>
internal static class TablesCheck
{
    private static readonly string[] RecordTables = ["_projections", "_skipped", "_controls", "_tables"];

    /// <summary>Reads the whole file. If it is not damaged, the pages that other programs have changed get new checksums.</summary>
    public static bool IsDamaged(string file)
    {
        using var mismatches = new MismatchScope();
        try
        {
            using var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite);
            var stored = StoredTables(connection);
            var owned = RecordTables.Concat(stored.Contains("_tables") ? Texts(connection, "SELECT name FROM _tables") : []);
            var areRowsIntact = stored.Intersect(owned, StringComparer.OrdinalIgnoreCase)
                .All(table => Texts(connection, $"PRAGMA quick_check({ModelDatabase.Quote(table)})") is ["ok"]);
            if (areRowsIntact && mismatches.Count == 0 && PassesIntegrityCheck(connection))
            {
                return !TryAcceptChanges(file);
            }
        }
        catch (SqliteException)
        {
            return IsConfirmed();
        }

        return IsConfirmed();

        // A check also fails if the disk cannot be read for a moment.
        bool IsConfirmed() => mismatches.Count > 0 || SqliteDamage.IsConfirmed(file);
    }

    private static List<string> StoredTables(SqliteConnection connection)
    {
        using var ignored = new MismatchScope();

        // The transaction keeps the first page and the schema from being read again.
        return Texts(connection, "BEGIN; SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0");
    }

    private static bool PassesIntegrityCheck(SqliteConnection connection)
    {
        using var ignored = new MismatchScope();
        return Texts(connection, "PRAGMA integrity_check(1)") is ["ok"];
    }

    /// <returns>False if the write-ahead log is damaged.</returns>
    private static bool TryAcceptChanges(string file)
    {
        using var mismatches = new MismatchScope { AcceptsChanges = true };
        using var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite);
        Texts(connection, "PRAGMA quick_check");
        return mismatches.Count == 0;
    }

    private static List<string> Texts(SqliteConnection connection, string sql)
    {
        using var command = new SqliteCommand(sql, connection);
        return ModelDatabase.RowsOf(command).ConvertAll(row => $"{row[0]}");
    }
}
