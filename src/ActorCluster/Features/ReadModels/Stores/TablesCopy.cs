using ActorCluster.ReadModels.Stores.Checksums;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels.Stores;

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

    /// <summary>A copy that fills the disk would stop the journal.</summary>
    public static void RequireRoom(string database)
    {
        var source = new FileInfo(database);
        var needed = source.Length + (source.Length / 10);
        var free = DiskSpace.Of(source.DirectoryName!)?.FreeBytes;
        if (free < needed)
        {
            throw new IOException($"it has no room for a copy: it needs {needed} bytes, and {free} are free");
        }
    }
}
