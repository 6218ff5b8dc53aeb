using ActorCluster.Legacy.ReadModels;
using ActorCluster.ReadModels.Stores.Checksums;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels.Stores;

/// <summary>
/// Tells damage from the work of other programs, which do not update checksums. They may add tables, indexes and views. Only the node may
/// change the rows of a read model.
/// </summary>
internal static class TablesCheck
{
    /// <summary>A table without row IDs keeps its rows in the one index that the schema does not list.</summary>
    private const string TablesAndRowIndexes = """
        SELECT t.name, i.name FROM sqlite_master t
        LEFT JOIN pragma_index_list(t.name) i ON i.name NOT IN (SELECT name FROM sqlite_master)
        WHERE t.type = 'table' AND t.rootpage > 0
        """;

    public enum Verdict
    {
        /// <summary>The file is locked, or cannot be read now.</summary>
        Unknown,
        Intact,
        Damaged,
    }

    public static bool IsDamaged(string file) => Run(file) == Verdict.Damaged;

    /// <summary>Reads the whole file. If it is intact, the pages that other programs have changed get new checksums.</summary>
    public static Verdict Run(string file)
    {
        using var others = new MismatchScope();
        try
        {
            using var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite);
            if (!TryLock(file, connection, others))
            {
                return Verdict.Unknown;
            }

            var stored = Rows(connection, TablesAndRowIndexes);
            if (!others.IsVacuumed && ChecksumMark.IsSet(connection) && HasChangedRows(connection, stored))
            {
                return Verdict.Damaged;
            }

            if (Rows(connection, "PRAGMA integrity_check(1)") is [["ok"]])
            {
                AcceptChanges(file, others.Pages.Contains);
                return Verdict.Intact;
            }
        }
        catch (SqliteException)
        {
            return Confirm();
        }

        return Confirm();

        Verdict Confirm() => SqliteDamage.IsConfirmed(file) ? Verdict.Damaged : Verdict.Unknown;
    }

    /// <summary>Gives the pages with the chosen numbers the checksums of their present content.</summary>
    public static void AcceptChanges(string file, Func<uint, bool> isChosen)
    {
        // The first page comes last, so a VACUUM is still recognized after a crash.
        Read("PRAGMA quick_check", page => page != PageChecksums.FirstPage && isChosen(page));
        Read("PRAGMA schema_version", isChosen);

        void Read(string sql, Func<uint, bool> accepts)
        {
            using var mismatches = new MismatchScope { Accepts = accepts };
            using var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite);
            Rows(connection, sql);
        }
    }

    /// <summary>
    /// Keeps other writers out. After a <c>VACUUM</c> the write-ahead log must be empty too, or a checkpoint or a recovery would bring
    /// back rows without checksums.
    /// </summary>
    private static bool TryLock(string file, SqliteConnection connection, MismatchScope others)
    {
        Rows(connection, "PRAGMA busy_timeout = 2000");
        Rows(connection, "PRAGMA schema_version");
        if (others.IsVacuumed)
        {
            Rows(connection, "PRAGMA wal_checkpoint(TRUNCATE)");
        }

        Rows(connection, "BEGIN IMMEDIATE");
        return !(others.IsVacuumed && new FileInfo($"{file}-wal") is { Exists: true, Length: > 0 });
    }

    /// <summary>Leaves out indexes, which the integrity check compares with the rows.</summary>
    private static bool HasChangedRows(SqliteConnection connection, List<object?[]> stored)
    {
        using var mismatches = new MismatchScope();
        var owned = ModelRecord.OwnTables.Concat(Rows(connection, "SELECT name FROM _tables NOT INDEXED").Select(row => $"{row[0]}"));
        foreach (var table in stored.IntersectBy(owned, row => $"{row[0]}", StringComparer.OrdinalIgnoreCase))
        {
            var access = table[1] is string index ? $"INDEXED BY {ModelDatabase.Quote(index)}" : "NOT INDEXED";
            using var scan = new SqliteCommand($"SELECT * FROM {ModelDatabase.Quote($"{table[0]}")} {access}", connection);
            using var rows = scan.ExecuteReader();
            while (!mismatches.HasAny && rows.Read())
            {
                // Each step reads all pages of a row.
            }
        }

        return mismatches.HasAny;
    }

    private static List<object?[]> Rows(SqliteConnection connection, string sql)
    {
        using var command = new SqliteCommand(sql, connection);
        return ModelDatabase.RowsOf(command);
    }
}
