using ActorCluster.ReadModels.Stores;
using ActorCluster.ReadModels.Stores.Checksums;
using Akka.Event;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Legacy.ReadModels;

/// <summary>Before release 0.7.0, the pages of a file of read models had no room for checksums.</summary>
internal static class UncheckedTables
{
    /// <summary>Rewrites such a file. No connection may have it open.</summary>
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
        TablesCopy.RequireRoom(file);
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

        DiskNames.Move(part, file, overwrite: true);
    }
}
