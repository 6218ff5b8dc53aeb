using ActorCluster.Legacy.ReadModels;
using ActorCluster.ReadModels.Controls;
using Akka.Event;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.ReadModels.Stores;

/// <summary>Puts a node's read-models.db aside instead of emptying it: its tables may hold events that retention has removed.</summary>
internal static class TablesFile
{
    /// <summary>
    /// To be called before anything opens the file. A node that declares no read model has often only been started without its settings,
    /// so its file waits for the declarations. A damaged or empty file makes way for a <see cref="TableAdoption"/>.
    /// </summary>
    public static void Prepare(string file, bool isAnyDeclared, ILoggingAdapter log)
    {
        var aside = $"{file}.undeclared";
        var mayHaveTables = Inspect(file, log);
        if (isAnyDeclared && File.Exists(aside) && !mayHaveTables)
        {
            Move(aside, file);
            Inspect(file, log);
        }
        else if (!isAnyDeclared && mayHaveTables && !DiskPath.Exists(aside))
        {
            Move(file, aside);
        }

        if (isAnyDeclared)
        {
            UncheckedTables.AddChecksums(file, log);
        }

        if (File.Exists(aside))
        {
            log.Warning("{0} keeps the tables of read models that this node once did not declare; delete it if they are not needed", aside);
        }
    }

    /// <summary>
    /// Copies the file before the tables of read models that were renamed or left out are dropped. The log is not read yet, so it is
    /// unknown whether they could be built again. Without room there is no copy: a read model may have been removed to make room.
    /// </summary>
    public static void KeepUndeclared(string file, IReadOnlyCollection<string> declared, ILoggingAdapter log)
    {
        try
        {
            if (declared.Count == 0 || !File.Exists(file) || Undeclared(file, declared) is not [_, ..] rows)
            {
                return;
            }

            // Named by its content, so that a node which starts again and again makes one copy.
            var copy = $"{file}.{Digest.Short(string.Join(' ', rows.SelectMany(row => row)))}.dropped";
            if (!File.Exists(copy))
            {
                log.Info("{0} is copied, because tables in it are about to be dropped", file);
                Copy(file, copy);
            }

            var names = string.Join(", ", rows.Select(row => row[0]));
            log.Warning("{0} keeps the rows of read models that are not declared any more ({1}); delete it if they can go", copy, names);
        }
        catch (Exception cause) when (cause is SqliteException or IOException or UnauthorizedAccessException)
        {
            log.Error("Read models in {0} that are not declared any more are dropped without a copy: {1}", file, cause.Message);
        }
    }

    /// <summary>The copy is whole, or not there.</summary>
    public static void Copy(string file, string copy)
    {
        var part = $"{file}.part";
        try
        {
            SqliteDatabase.DeleteFiles(part); // That of a killed node takes room.
            TablesCopy.Make(file, part);
            DiskNames.Move(part, copy);
        }
        finally
        {
            SqliteDatabase.DeleteFiles(part);
        }
    }

    /// <summary>Gives a person the chance to recover its rows.</summary>
    public static void PutAsideDamaged(string file) => Move(file, $"{file}.damaged");

    private static List<object?[]> Undeclared(string file, IReadOnlyCollection<string> declared)
    {
        using var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite);
        using var any = new SqliteCommand("SELECT 1 FROM sqlite_master WHERE name = '_projections'", connection);
        using var filled = new SqliteCommand("SELECT * FROM _projections WHERE position > 0 ORDER BY name", connection);
        return any.ExecuteScalar() is null ? [] : ModelDatabase.RowsOf(filled).FindAll(row => !declared.Contains((string)row[0]!));
    }

    private static void Move(string from, string to)
    {
        SqliteDatabase.DeleteFiles(to);
        foreach (var suffix in new[] { "-wal", "" }.Where(suffix => File.Exists(from + suffix)))
        {
            DiskNames.Move(from + suffix, to + suffix);
        }

        DiskNames.Delete($"{from}-shm");
    }

    /// <summary>Takes the file away if it is empty or damaged.</summary>
    /// <returns>Whether it has read models, or cannot be read now.</returns>
    private static bool Inspect(string file, ILoggingAdapter log, bool isChecked = false)
    {
        if (!DiskPath.Exists(file))
        {
            return false;
        }

        if (new FileInfo(file) is { Exists: true, Length: 0 })
        {
            SqliteDatabase.DeleteFiles(file);
            return false;
        }

        try
        {
            using var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite);
            using var command = new SqliteCommand("SELECT 1 FROM _projections", connection);
            return command.ExecuteScalar() is not null;
        }
        catch (SqliteException cause) when (cause.SqliteErrorCode == raw.SQLITE_ERROR)
        {
            // It has no such table.
            return false;
        }
        catch (SqliteException cause) when (isChecked || !SqliteDamage.IsReportedBy(cause))
        {
            log.Warning("{0} cannot be read now: {1}", file, cause.Message);
            return true;
        }
        catch (SqliteException cause)
        {
            if (!TablesCheck.IsDamaged(file))
            {
                return Inspect(file, log, isChecked: true);
            }

            log.Error("{0} is damaged, and is put aside: {1}", file, cause.Message);
            PutAsideDamaged(file);
            return false;
        }
    }
}
