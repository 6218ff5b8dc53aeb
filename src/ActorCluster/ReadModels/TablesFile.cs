using Akka.Event;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels;

/// <summary>
/// A node that declares no read model has often only been started without its settings, and its tables may hold events that retention
/// has removed. So its SQLite file is put aside instead of emptied, and comes back with the declarations.
/// </summary>
internal static class UndeclaredTables
{
    /// <summary>To be called before anything opens the file.</summary>
    public static void PutAsideOrBack(string file, bool isAnyDeclared, ILoggingAdapter log)
    {
        var aside = $"{file}.undeclared";
        if (isAnyDeclared && File.Exists(aside) && !HasReadModels(file, log))
        {
            SqliteDatabase.DeleteFiles(file);
            File.Move(aside, file);
        }
        else if (!isAnyDeclared && !File.Exists(aside) && HasReadModels(file, log))
        {
            File.Move(file, aside);
        }

        if (File.Exists(aside))
        {
            log.Warning("{0} keeps the tables of read models that this node once did not declare; delete it if they are not needed", aside);
        }
    }

    /// <summary>Closing the only connection also moves the write-ahead log into the file.</summary>
    private static bool HasReadModels(string file, ILoggingAdapter log)
    {
        if (!File.Exists(file))
        {
            return false;
        }

        try
        {
            using var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite);
            using var command = connection.CreateCommand();
            command.CommandText = "SELECT 1 FROM _projections";
            return command.ExecuteScalar() is not null;
        }
        catch (SqliteException cause)
        {
            log.Warning("{0} cannot be read, so its tables are not kept: {1}", file, cause.Message);
            return false;
        }
    }
}
