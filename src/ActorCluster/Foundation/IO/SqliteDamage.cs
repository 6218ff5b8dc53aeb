using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.IO;

/// <summary>Distinguishes a damaged file from a failed read. SQLite reports both as a malformed image.</summary>
internal static class SqliteDamage
{
    public static bool IsReportedBy(SqliteException cause) => cause.SqliteErrorCode is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB;

    /// <summary>
    /// Whether the database fails its integrity check although all its bytes can be read. Close the failed connection before calling this.
    /// </summary>
    public static bool IsConfirmed(string database) => FailsCheck(database) && CanBeRead(database) && CanBeRead($"{database}-wal");

    private static bool FailsCheck(string database)
    {
        try
        {
            var settings = new SqliteConnectionStringBuilder { DataSource = database, Mode = SqliteOpenMode.ReadOnly, Pooling = false };
            using var connection = new SqliteConnection(settings.ConnectionString);
            connection.Open();
            using var check = new SqliteCommand("PRAGMA integrity_check(1)", connection);
            return check.ExecuteScalar() is not "ok";
        }
        catch (SqliteException cause)
        {
            return IsReportedBy(cause);
        }
    }

    private static bool CanBeRead(string path)
    {
        try
        {
            using var file = File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            file.CopyTo(Stream.Null);
            return true;
        }
        catch (IOException cause)
        {
            return cause is FileNotFoundException;
        }
    }
}
