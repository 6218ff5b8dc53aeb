using Akka.Configuration;
using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace ActorCluster.Journal;

/// <summary>
/// The journal's file: a write-ahead log, flushed to the disk at every commit. It is opened when it is first needed, and anew after an
/// error, which undoes a transaction that has broken off; but a database in memory, which would be gone, stays open. For one thread at a
/// time.
/// </summary>
/// <param name="connectionString">Names the file.</param>
/// <param name="flush">Flushes the write-ahead log after each commit; null: SQLite does, within the commit.</param>
internal sealed class SqliteJournalFile(string connectionString, Action<SafeFileHandle>? flush) : IDisposable
{
    /// <summary>Empties the rows that only mark a deletion.</summary>
    public const string ClearDeleted = """
        UPDATE journal SET message = x'' WHERE deleted = 1
          AND (persistence_id, sequence_number) IN (SELECT persistence_id, MIN(sequence_number) FROM journal GROUP BY persistence_id)
        """;

    /// <summary>Earlier ones can damage a write-ahead log that one connection moves into the database while another one commits.</summary>
    private const int OldestSqlite = 3_051_003;

    private const int NoCheckpointOnClose = 1006;
    private const int CheckpointPages = 1000;
    private const int MaxBytesAtOnce = 4 << 20;

    /// <summary>
    /// The tables of Akka.Persistence.Sql, without two indexes and AUTOINCREMENT: each would cost every commit a page. No ordering is given
    /// twice all the same, because the newest row is never removed.
    /// </summary>
    private const string Schema = """
        CREATE TABLE IF NOT EXISTS journal (
            ordering INTEGER NOT NULL PRIMARY KEY, created INTEGER NOT NULL, deleted Bit NOT NULL,
            persistence_id NVarChar(255) NOT NULL, sequence_number INTEGER NOT NULL, message VarBinary NOT NULL, manifest NVarChar(500),
            identifier INTEGER, writer_uuid NVarChar(128));
        CREATE UNIQUE INDEX IF NOT EXISTS journal_uq ON journal (persistence_id, sequence_number);
        CREATE TABLE IF NOT EXISTS tags (
            ordering_id INTEGER NOT NULL, tag NVarChar(64) NOT NULL, sequence_nr INTEGER NOT NULL, persistence_id NVarChar(255) NOT NULL,
            PRIMARY KEY (ordering_id, tag));
        CREATE INDEX IF NOT EXISTS tags_persistence_id_sequence_nr_idx ON tags (persistence_id, sequence_nr);
        CREATE INDEX IF NOT EXISTS tags_tag_idx ON tags (tag);
        """;

    private readonly Dictionary<string, SqliteStatement> _statements = [];
    private SqliteConnection? _connection;
    private SafeFileHandle? _writeAheadLog;
    private int _pages;
    private bool _isLogInDoubt;
    private bool _isInMemory;
    private bool _isDisposed;

    /// <summary>If the connection string names this file, only its owner may read it when it is created.</summary>
    public string? PrivateFile { get; init; }

    /// <summary>The highest sequence number that was ever stored; 0 where none was.</summary>
    public long HighestSequenceNr(string persistenceId) => Use(() =>
    {
        var highest = Statement("SELECT MAX(sequence_number) FROM journal WHERE persistence_id = ?").With(persistenceId);
        highest.Step();
        var number = highest.Number(0);
        highest.Reset();
        return number;
    });

    /// <summary>Reads events in order, at most so many, and fewer where they are large.</summary>
    /// <returns>How many there were, and the last one's sequence number.</returns>
    public (int Count, long Last) Read(string persistenceId, long from, long to, long max, Action<EventRow> read) => Use(() =>
    {
        // A mark behind an event that is kept is of a deletion that has not ended, or a flipped bit. It must leave no gap.
        var rows = Statement("""
            SELECT sequence_number, message, manifest, identifier, writer_uuid, created FROM journal
            WHERE persistence_id = ?1 AND sequence_number BETWEEN ?2 AND ?3
              AND (deleted = 0 OR sequence_number > (SELECT MIN(sequence_number) FROM journal WHERE persistence_id = ?1 AND deleted = 0))
            ORDER BY sequence_number LIMIT ?4
            """).With(persistenceId, from, to, max);
        var (count, last, bytes) = (0, 0L, 0L);
        while (bytes < MaxBytesAtOnce && rows.Step())
        {
            var row = new EventRow(rows.Number(0), rows.Bytes(1), rows.Text(2), rows.Number(3), rows.Text(4), rows.Number(5));
            read(row);
            (count, last, bytes) = (count + 1, row.SequenceNr, bytes + row.Message.Length);
        }

        rows.Reset();
        return (count, last);
    });

    /// <summary>Stores all of the rows or none. Only after a failed flush is it unknown which.</summary>
    public void Write(IEnumerable<EventRow> rows) => Use(() =>
    {
        Statement("BEGIN IMMEDIATE").Run();
        foreach (var row in rows)
        {
            Statement("""
                INSERT INTO journal (created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid)
                VALUES (?, 0, ?, ?, ?, ?, ?, ?)
                """)
                .With(row.Created, row.PersistenceId, row.SequenceNr, row.Message, row.Manifest, row.SerializerId, row.WriterUuid).Run();
            var ordering = raw.sqlite3_last_insert_rowid(_connection!.Handle!);
            foreach (var tag in row.Tags)
            {
                Statement("INSERT INTO tags (ordering_id, tag, sequence_nr, persistence_id) VALUES (?, ?, ?, ?)")
                    .With(ordering, tag, row.SequenceNr, row.PersistenceId).Run();
            }
        }

        return Commit();
    });

    /// <summary>
    /// Deletes the lowest events up to a sequence number. The highest of them stays, marked as deleted, so that no number is given twice.
    /// </summary>
    /// <returns>How many were deleted; fewer than the most where none is left.</returns>
    public int Delete(string persistenceId, long to, long max) => Use(() =>
    {
        const string Highest = "(SELECT MAX(sequence_number) FROM journal WHERE persistence_id = ?1 AND sequence_number <= ?2)";
        const string Lowest =
            $"(SELECT ordering FROM journal WHERE persistence_id = ?1 AND sequence_number < {Highest} ORDER BY sequence_number LIMIT ?3)";
        Statement("BEGIN IMMEDIATE").Run();
        Statement($"UPDATE journal SET deleted = 1 WHERE persistence_id = ?1 AND sequence_number = {Highest}")
            .With(persistenceId, to).Run();
        Statement($"DELETE FROM tags WHERE ordering_id IN {Lowest}").With(persistenceId, to, max).Run();
        var count = Statement($"DELETE FROM journal WHERE ordering IN {Lowest}").With(persistenceId, to, max).Run();
        Commit();
        ShrinkIfNearlyEmpty();
        return count;
    });

    /// <summary>Removes what is left of deleted events: in the row that marks the deletion, in free pages, and in the log.</summary>
    /// <returns>False if another connection keeps the write-ahead log from being emptied.</returns>
    public bool Purge() => Use(() =>
    {
        Statement("BEGIN IMMEDIATE").Run();
        Statement(ClearDeleted).Run();
        Commit();
        Statement("VACUUM").Run();
        return raw.sqlite3_wal_checkpoint_v2(_connection!.Handle!, "main", raw.SQLITE_CHECKPOINT_TRUNCATE, out _, out _) == raw.SQLITE_OK;
    });

    /// <summary>Why the last checkpoint has left the write-ahead log growing; otherwise null.</summary>
    public string? CheckpointProblem { get; private set; }

    /// <summary>Moves the write-ahead log into the database where it has grown; it then begins anew.</summary>
    public void CheckpointWhenDue()
    {
        if (_connection?.Handle is not { } database)
        {
            return;
        }

        raw.sqlite3_db_status(database, raw.SQLITE_DBSTATUS_CACHE_WRITE, out var written, out _, 1);
        _pages += written;
        if (_pages >= CheckpointPages)
        {
            // Where it fails the log has everything still, and the next one moves it.
            _pages = 0;
            var result = raw.sqlite3_wal_checkpoint_v2(database, "main", raw.SQLITE_CHECKPOINT_PASSIVE, out var pages, out var moved);
            CheckpointProblem = result != raw.SQLITE_OK ? raw.sqlite3_errstr(result).utf8_to_string()
                : pages - moved > 10 * CheckpointPages ? "another connection reads the file in a long transaction"
                : null;
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        Close();
    }

    /// <summary>SQLite reuses free pages, but keeps them. Rebuilding the file is brief if it has only a megabyte of rows.</summary>
    private void ShrinkIfNearlyEmpty()
    {
        var pages = Statement("SELECT f.freelist_count > 4096 AND p.page_count - f.freelist_count < 256 "
            + "FROM pragma_freelist_count f, pragma_page_count p");
        var isNearlyEmpty = pages.Step() && pages.Number(0) != 0;
        pages.Reset();
        if (isNearlyEmpty)
        {
            Statement("VACUUM").Run();
            _pages = CheckpointPages;
            CheckpointWhenDue();
        }
    }

    private T Use<T>(Func<T> use)
    {
        try
        {
            if (_connection is null)
            {
                Open();
            }

            return use();
        }
        catch (SqliteException cause) when (SqliteDamage.IsReportedBy(cause) && !_isInMemory && _connection is { DataSource: var path })
        {
            Close();
            if (SqliteDamage.IsConfirmed(path))
            {
                throw;
            }

            throw new SqliteException($"the disk has failed to read {path} ({cause.Message})", raw.SQLITE_IOERR);
        }
        catch
        {
            if (_isInMemory)
            {
                Undo();
            }
            else
            {
                Close();
            }

            throw;
        }
    }

    private void Open()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var settings = new SqliteConnectionStringBuilder(connectionString) { Pooling = false };
        if (settings.DataSource.Length == 0)
        {
            throw new ConfigurationException("a SQLite journal needs connection-string = \"Data Source=/path/to/journal.db\"");
        }

        if (settings.DataSource == PrivateFile && !DiskPath.Exists(PrivateFile))
        {
            OwnerOnly.OpenFile(PrivateFile, FileMode.OpenOrCreate).Dispose();
        }

        WriteAheadLogCheck.Run(settings.DataSource);
        _connection = new SqliteConnection(settings.ConnectionString);
        try
        {
            _connection.Open();
        }
        catch (SqliteException cause) when (cause.SqliteErrorCode == raw.SQLITE_CANTOPEN)
        {
            var file = settings.DataSource.StartsWith("file:", StringComparison.Ordinal) ? settings.DataSource : Path.GetFullPath(settings.DataSource);
            throw new SqliteException(
                $"the journal {file} cannot be opened: its folder must exist, and this process may write there", cause.SqliteErrorCode, cause.SqliteExtendedErrorCode);
        }

        if (raw.sqlite3_libversion_number() < OldestSqlite)
        {
            throw new NotSupportedException($"SQLite {_connection.ServerVersion} is loaded, 3.51.3 needed: use SourceGear.sqlite3");
        }

        raw.sqlite3_busy_timeout(_connection.Handle!, settings.DefaultTimeout * 1000);
        using var command = _connection.CreateCommand();

        // Without fullfsync, macOS leaves commits in the drive's cache.
        command.CommandText =
            $"PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; PRAGMA wal_autocheckpoint = 0; {Schema}";
        command.ExecuteNonQuery();
        _isInMemory = raw.sqlite3_db_filename(_connection.Handle!, "main").utf8_to_string() is null or "";
        command.CommandText = "PRAGMA journal_mode";
        if (flush is not null && command.ExecuteScalar() is "wal")
        {
            TakeOverFlushes(command);
        }
    }

    private void TakeOverFlushes(SqliteCommand command)
    {
        // SQLite holds no lock on this file, so closing it releases none. It still flushes for checkpoints, and when a log begins.
        var path = raw.sqlite3_db_filename(_connection!.Handle!, "main").utf8_to_string() + "-wal";
        _writeAheadLog = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        _isLogInDoubt = true;
        command.CommandText = "PRAGMA synchronous = NORMAL; BEGIN IMMEDIATE";
        command.ExecuteNonQuery();
        DiskFlush.Rewrite(_writeAheadLog);
        Commit();
    }

    private int Commit()
    {
        var changed = Statement("COMMIT").Run();
        if (_writeAheadLog is not null)
        {
            _isLogInDoubt = true;
            flush!(_writeAheadLog);
            _isLogInDoubt = false;
        }

        return changed;
    }

    /// <summary>Ends what was under way when an error came.</summary>
    private void Undo()
    {
        foreach (var statement in _statements.Values)
        {
            statement.Reset();
        }

        if (raw.sqlite3_get_autocommit(_connection!.Handle!) == 0)
        {
            Statement("ROLLBACK").Run();
        }
    }

    private void Close()
    {
        foreach (var statement in _statements.Values)
        {
            statement.Dispose();
        }

        _statements.Clear();
        if (_isLogInDoubt && _connection?.Handle is { } database)
        {
            // A commit must not reach the database before it is in the log on the disk.
            raw.sqlite3_db_config(database, NoCheckpointOnClose, 1, out _);
        }

        _connection?.Dispose();
        _writeAheadLog?.Dispose();
        (_connection, _writeAheadLog) = (null, null);
    }

    private SqliteStatement Statement(string sql)
    {
        if (!_statements.TryGetValue(sql, out var statement))
        {
            _statements[sql] = statement = new SqliteStatement(_connection!.Handle!, sql);
        }

        return statement;
    }
}
