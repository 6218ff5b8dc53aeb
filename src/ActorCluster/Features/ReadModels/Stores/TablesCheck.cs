using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels;

/// <summary>
/// Tells damage from the work of other programs, which do not update checksums. They may add tables, indexes and views. Only the node may
/// change the rows of a read model.
/// </summary>
internal static class TablesCheck
{
    /// <summary>Reads the whole file. If it is not damaged, the pages that other programs have changed get new checksums.</summary>
    public static bool IsDamaged(string file)
    {
        using var others = new MismatchScope();
        try
        {
            using var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite);

            // The transaction keeps the first page and the schema from being read again.
            var stored = Texts(connection, "BEGIN; SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0");
            if (ChecksumMark.IsSet(connection) && HasChangedRows(connection, stored))
            {
                return true;
            }

            if (Texts(connection, "PRAGMA integrity_check(1)") is ["ok"] && !others.IsLogDamaged)
            {
                AcceptChanges(file, others.Pages.Contains);
                return false;
            }
        }
        catch (SqliteException)
        {
            return IsConfirmed();
        }

        return IsConfirmed();

        // A check also fails if the disk cannot be read for a moment.
        bool IsConfirmed() => others.IsLogDamaged || SqliteDamage.IsConfirmed(file);
    }

    /// <summary>Gives the pages at the chosen offsets the checksums of their present content.</summary>
    public static void AcceptChanges(string file, Func<long, bool> isChosen)
    {
        using var mismatches = new MismatchScope { Accepts = isChosen };
        using var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite);
        Texts(connection, "PRAGMA quick_check");
    }

    /// <summary>Leaves out indexes, which the integrity check compares with the rows.</summary>
    private static bool HasChangedRows(SqliteConnection connection, List<string> stored)
    {
        using var mismatches = new MismatchScope();
        var owned = ModelRecord.OwnTables.Concat(Texts(connection, "SELECT name FROM _tables NOT INDEXED"));
        foreach (var table in stored.Intersect(owned, StringComparer.OrdinalIgnoreCase))
        {
            using var scan = new SqliteCommand($"SELECT * FROM {ModelDatabase.Quote(table)} NOT INDEXED", connection);
            using var rows = scan.ExecuteReader();
            while (!mismatches.HasAny && rows.Read())
            {
                // Each step reads all pages of a row.
            }
        }

        return mismatches.HasAny;
    }

    private static List<string> Texts(SqliteConnection connection, string sql)
    {
        using var command = new SqliteCommand(sql, connection);
        return ModelDatabase.RowsOf(command).ConvertAll(row => $"{row[0]}");
    }
}
