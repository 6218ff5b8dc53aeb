using Akka.Event;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels;

/// <summary>Copies a file of read models, and writes the copy's checksums.</summary>
internal static class TablesCopy
{
    /// <summary>Copies a database page by page, as it is at one moment. Its writer goes on meanwhile.</summary>
    /// <returns>False if wrong checksums may be due to damage. The copy then serves only to recover rows.</returns>
    public static bool Make(string database, string target)
    {
        RequireRoom(database);
        using var mismatches = new MismatchScope();
        using (var from = SqliteDatabase.Connect(database, SqliteOpenMode.ReadOnly))
        using (var to = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = target, Pooling = false }.ToString()))
        {
            from.BackupDatabase(to);
        }

        // Pages keep their wrong checksums in the copy.
        if (mismatches.HasAny && TablesCheck.Run(target) != TablesCheck.Verdict.Intact)
        {
            return false;
        }

        PageChecksums.WriteAll(target);
        return true;
    }

    /// <summary>Rewrites a file of an earlier release, whose pages have no room for checksums. No connection may have it open.</summary>
    public static void AddChecksums(string file, ILoggingAdapter log)
    {
        var part = $"{file}.part";
        try
        {
            if (ChecksumVfs.Name is null)
            {
                log.Warning("{0} has no checksums, because the application has replaced the SQLite library", file);
            }
            else if (File.Exists(file) && !PageChecksums.AreReservedIn(file))
            {
                log.Info("{0} is rewritten once, to add checksums", file);
                Rewrite(file, part);
            }
        }
        catch (Exception cause) when (cause is SqliteException or IOException or UnauthorizedAccessException)
        {
            log.Warning("{0} stays without checksums until the next start: {1}", file, cause.Message);
            SqliteDatabase.DeleteFiles(part);
        }
    }

    private static void Rewrite(string file, string part)
    {
        SqliteDatabase.DeleteFiles(part);
        RequireRoom(file);
        using (var connection = SqliteDatabase.Connect(file, SqliteOpenMode.ReadWrite))
        {
            // Unlike a plain VACUUM, this keeps row IDs.
            ChecksumVfs.Reserve(connection);
            using var copy = new SqliteCommand("VACUUM INTO $part", connection);
            copy.Parameters.AddWithValue("$part", part);
            copy.ExecuteNonQuery();
        }

        PageChecksums.WriteAll(part);
        if (File.Exists($"{file}-wal"))
        {
            throw new IOException("another program has it open");
        }

        File.Move(part, file, overwrite: true);
    }

    /// <summary>A copy that fills the disk would stop the journal.</summary>
    private static void RequireRoom(string database)
    {
        var source = new FileInfo(database);
        var (needed, free) = (source.Length + (source.Length / 10), new DriveInfo(source.DirectoryName!).AvailableFreeSpace);
        if (free < needed)
        {
            throw new IOException($"it has no room for a copy: it needs {needed} bytes, and {free} are free");
        }
    }
}
