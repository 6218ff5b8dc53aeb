using System.Globalization;
using System.Security.Cryptography;
using ActorCluster.Core;
using ActorCluster.Core.Shared;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Shared;

/// <summary>
/// A node's copy of the shared data on its disk: a SQLite file. What is written is on the disk before the method returns. For one
/// thread at a time, except that <see cref="Dispose"/> waits for a <see cref="Write"/> on another thread.
/// </summary>
internal sealed class SharedFile : IDisposable
{
    public const string Remedy =
        "Restart the node. If it does not replace the file itself, stop it and move the file away: it gets all that the others have";

    private const string Schema = """
        PRAGMA journal_mode = WAL;
        PRAGMA synchronous = FULL;
        PRAGMA fullfsync = ON;
        CREATE TABLE IF NOT EXISTS replica (id TEXT NOT NULL, start INTEGER NOT NULL);
        CREATE TABLE IF NOT EXISTS states (key TEXT NOT NULL PRIMARY KEY, state BLOB NOT NULL) WITHOUT ROWID;
        CREATE TABLE IF NOT EXISTS unfilled (greeted INTEGER NOT NULL);
        """;

    /// <summary>The messages of the log wait behind a page.</summary>
    private const int PageBytes = 64 << 10;

    /// <summary>SQLite's <c>user_version</c> from this process's <see cref="Begin"/> until <see cref="End"/> sets it to 0.</summary>
    private static readonly int InUse = RandomNumberGenerator.GetInt32(1, int.MaxValue);

    private readonly Lock _gate = new();
    private readonly SqliteConnection _connection;

    /// <exception cref="SqliteException">It cannot be opened.</exception>
    public SharedFile(string file)
    {
        _connection = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = file, Pooling = false }.ConnectionString);
        try
        {
            _connection.Open();
            Execute(Schema);
            if (Number("SELECT COUNT(*) FROM pragma_table_info('states') WHERE name = 'checksum'") == 0)
            {
                // Rows of earlier releases have none.
                Execute("ALTER TABLE states ADD COLUMN checksum INTEGER");
            }
        }
        catch
        {
            _connection.Dispose();
            throw;
        }
    }

    /// <summary>Whether it has got the other members' data since it was new. Files of earlier releases count as filled.</summary>
    public bool IsFilled() => Number("SELECT COUNT(*) FROM unfilled") == 0;

    /// <summary>Whether, while it is not filled, a member whose copy counts has greeted or answered this node.</summary>
    public bool WasGreeted() => Number("SELECT COUNT(*) FROM unfilled WHERE greeted") > 0;

    public void MarkGreeted() => Execute("UPDATE unfilled SET greeted = 1 WHERE NOT greeted");

    public void MarkFilled() => Execute("DELETE FROM unfilled");

    /// <summary>
    /// Counts a start of this node. The file gets a new identity if it is new or was not <see cref="End"/>ed: it may have lost its last
    /// writes then, and a counter's stale total under the old identity would replace the right one at all members.
    /// </summary>
    public Writer Begin()
    {
        CheckPages();
        using var transaction = _connection.BeginTransaction();
        var id = RandomNumberGenerator.GetHexString(16, lowercase: true);
        if (Execute("UPDATE replica SET start = start + 1") == 0)
        {
            Execute("INSERT INTO replica (id, start) VALUES ($0, 1)", id);
            Execute("INSERT INTO unfilled VALUES (0)");
        }
        else if (Number("PRAGMA user_version") != 0)
        {
            Execute("UPDATE replica SET id = $0", id);
        }

        Execute($"PRAGMA user_version = {InUse}");
        using var command = Command("SELECT id, start FROM replica");
        using var row = command.ExecuteReader();
        row.Read();
        var replica = new ReplicaId(ulong.Parse(row.GetString(0), NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        var writer = new Writer(replica, row.GetInt64(1));
        row.Close();
        transaction.Commit();
        return writer;
    }

    /// <summary>A row's checksum cannot tell that another row is missing.</summary>
    /// <exception cref="SqliteException">The file is damaged.</exception>
    public void CheckPages()
    {
        if (Number("SELECT COUNT(*) FROM pragma_quick_check WHERE quick_check <> 'ok'") > 0)
        {
            throw new SqliteException("its pages are damaged", SQLitePCL.raw.SQLITE_CORRUPT);
        }
    }

    /// <summary>Notes an orderly stop with everything written. The mark of an earlier process's crash stays.</summary>
    public void End()
    {
        if (Number("PRAGMA user_version") == InUse)
        {
            Execute("PRAGMA user_version = 0");
        }
    }

    /// <summary>Everything in it.</summary>
    /// <exception cref="FormatException">A state cannot be read.</exception>
    public IReadOnlyDictionary<string, SharedState> Read() =>
        RowsAfter("").ToDictionary(row => row.Key, row => SharedState.Read(row.State), StringComparer.Ordinal);

    /// <summary>The next rows in the order of their keys.</summary>
    /// <exception cref="FormatException">One is damaged.</exception>
    public List<SharedRow> ReadPage(string after)
    {
        var bytes = 0;
        return [.. RowsAfter(after).TakeWhile((row, i) => (bytes += row.Key.Length + row.State.Length) <= PageBytes || i == 0)];
    }

    /// <summary>Those of the rows that it does not have just so.</summary>
    public List<SharedRow> Lacking(IEnumerable<SharedRow> rows)
    {
        using var command = Command("SELECT state FROM states WHERE key = $0", "");
        return [.. rows.Where(row =>
        {
            command.Parameters[0].Value = row.Key;
            return command.ExecuteScalar() is not byte[] own || !row.State.Span.SequenceEqual(own);
        })];
    }

    /// <summary>Stores all of these, or none.</summary>
    public void Write(IEnumerable<KeyValuePair<string, SharedState>> states)
    {
        lock (_gate)
        {
            using var transaction = _connection.BeginTransaction();
            using var command = Command("INSERT OR REPLACE INTO states VALUES ($0, $1, $2)", "", Array.Empty<byte>(), 0L);
            foreach (var (key, state) in states)
            {
                var bytes = state.ToBytes();
                command.Parameters[0].Value = key;
                command.Parameters[1].Value = bytes;
                command.Parameters[2].Value = ChecksumOf(key, bytes);
                command.ExecuteNonQuery();
            }

            transaction.Commit();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _connection.Dispose();
        }
    }

    private static long ChecksumOf(string key, byte[] state) => (long)(StableId.Of([key]) ^ StableId.Of(state));

    private IEnumerable<SharedRow> RowsAfter(string after)
    {
        using var command = Command("SELECT key, state, checksum FROM states WHERE key > $0 ORDER BY key", after);
        using var rows = command.ExecuteReader();
        while (rows.Read())
        {
            var (key, state) = (rows.GetString(0), (byte[])rows[1]);
            yield return rows.IsDBNull(2) || rows.GetInt64(2) == ChecksumOf(key, state)
                ? new SharedRow(key, state)
                : throw new FormatException("a row does not have its checksum");
        }
    }

    internal long Number(string sql)
    {
        using var command = Command(sql);
        return (long)command.ExecuteScalar()!;
    }

    private int Execute(string sql, params ReadOnlySpan<object> values)
    {
        using var command = Command(sql, values);
        return command.ExecuteNonQuery();
    }

    private SqliteCommand Command(string sql, params ReadOnlySpan<object> values)
    {
        var command = _connection.CreateCommand();
        command.CommandText = sql;
        for (var i = 0; i < values.Length; i++)
        {
            command.Parameters.AddWithValue($"${i}", values[i]);
        }

        return command;
    }
}
