using ActorCluster.Journal.Segments;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Journal.Moving;

/// <summary>A journal in a SQLite file, whichever plugin writes it.</summary>
internal sealed class StoredSqlite(string file, SqliteOpenMode mode = SqliteOpenMode.ReadWrite)
    : StoredTable(() => Connect(file, mode), "journal", file)
{
    private const string MovedSuffix = ".moved";

    /// <summary>Deletes the whole file, unless an application has data in it. Then <see cref="ClearRemains"/> must follow.</summary>
    public override void Delete(IReadOnlyList<string> persistenceIds)
    {
        const string otherTables = "SELECT name FROM sqlite_master WHERE type = 'table' "
            + "AND name NOT IN ('journal', 'journal_metadata', 'tags', 'sqlite_sequence')";
        if (Ids().Except(persistenceIds).Any() || !IdsWhere("TRUE").TrueForAll(SegmentLogs.IsOfNode) || Texts(otherTables) is not [])
        {
            // A deleted row of each ID stays, to record that the file's free pages still have its events.
            foreach (var id in persistenceIds)
            {
                using var transaction = Connection.BeginTransaction();
                Run("DELETE FROM journal WHERE persistence_id = @p0 "
                    + "AND sequence_number < (SELECT MAX(sequence_number) FROM journal WHERE persistence_id = @p0)", id);
                Run("UPDATE journal SET deleted = 1, message = x'' WHERE persistence_id = @p0", id);
                transaction.Commit();
            }

            return;
        }

        // The database goes first. Without its write-ahead log, it would be an outdated journal.
        Dispose();
        DiskNames.Move(Place, Place + MovedSuffix, overwrite: true);
        DiskFlush.FlushFolder(Path.GetDirectoryName(Place)!);
        ClearRemains();
    }

    /// <summary>Finishes a deletion of all the node's IDs, also one that was interrupted. No erasure would reach their bytes.</summary>
    public void ClearRemains()
    {
        DeleteMoved(Place);
        if (DiskPath.Exists(Place) && Ids() is [] && IdsWhere("TRUE").FindAll(SegmentLogs.IsOfNode) is [_, ..] deleted)
        {
            if (!Purge())
            {
                throw new IOException($"another program reads {Place}");
            }

            base.Delete(deleted);
        }
    }

    /// <summary>As <see cref="SqliteJournalFile.Purge"/>. Akka.Persistence.Sql may use the file meanwhile.</summary>
    public bool Purge()
    {
        Run($"{SqliteJournalFile.ClearDeleted}; VACUUM");
        return Texts("PRAGMA wal_checkpoint(TRUNCATE)") is ["0"];
    }

    /// <summary>A plugin creates the table at its first use of the file.</summary>
    protected override List<string> IdsWhere(string condition) =>
        Texts("SELECT name FROM sqlite_master WHERE name = 'journal'") is [] ? [] : base.IdsWhere(condition);

    private static void DeleteMoved(string file)
    {
        if (DiskPath.Exists(file + MovedSuffix))
        {
            string[] suffixes = DiskPath.Exists(file) ? [MovedSuffix] : ["-wal", "-shm", MovedSuffix];
            Array.ForEach(suffixes, suffix => DiskNames.Delete(file + suffix));
            DiskFlush.FlushFolder(Path.GetDirectoryName(file)!);
        }
    }

    private static SqliteConnection Connect(string file, SqliteOpenMode mode)
    {
        var settings = new SqliteConnectionStringBuilder { DataSource = file, Mode = mode, Pooling = false };
        WriteAheadLogCheck.Run(file);
        if (mode == SqliteOpenMode.ReadWriteCreate)
        {
            DeleteMoved(file);
            if (!DiskPath.Exists(file))
            {
                OwnerOnly.OpenFile(file, FileMode.CreateNew).Dispose();
            }

            using var tables = new SqliteJournalFile(settings.ConnectionString, flush: null);
            tables.Write([]);
        }

        var connection = new SqliteConnection(settings.ConnectionString);
        connection.Open();
        using var command = new SqliteCommand("PRAGMA fullfsync = ON", connection);
        command.ExecuteNonQuery();
        return connection;
    }
}
