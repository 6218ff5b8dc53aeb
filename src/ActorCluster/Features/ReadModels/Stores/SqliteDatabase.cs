using ActorCluster.Legacy.ReadModels;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Stores.Checksums;
using ActorCluster.Settings;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.ReadModels.Stores;

/// <summary>
/// The only connection that writes to an SQLite file of read models. The projections share it, one transaction after another. Opening it
/// drops the tables of read models that are not declared any more. Safe for use by many threads at once.
/// </summary>
/// <param name="file">The database; its folder exists.</param>
/// <param name="declared">The read models that there are to be.</param>
internal sealed partial class SqliteDatabase(string file, IReadOnlyList<IReadModel> declared) : ModelDatabase
{
    /// <summary>More are those of an application that writes values into the texts of its statements.</summary>
    private const int MaxPrepared = 1000;

    private readonly Lock _gate = new();
    private readonly ProjectionGuard _guard = new();
    private readonly Dictionary<(string Sql, int Values), SqliteCommand> _prepared = [];
    private SqliteConnection? _connection;
    private SqliteTransaction? _transaction;
    private bool _isDisposed;

    public override bool IsPostgres => false;

    /// <summary>If this file is that of a rebuild: the one whose other tables a class may read.</summary>
    public SqliteDatabase? Live { get; init; }

    private string FilePath => file;

    /// <summary>Does some work in a transaction. A failure closes the connection; the next work opens another.</summary>
    /// <param name="work">Calls <see cref="Execute"/> and <see cref="Ask"/>, and returns soon.</param>
    /// <exception cref="SqliteException">The database cannot be used; nothing of the work is done.</exception>
    /// <exception cref="ProjectionException">It was damaged, and an empty one takes its place.</exception>
    public override void Write(Action work)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            var hasBegun = false;
            try
            {
                WriteOnce(() =>
                {
                    hasBegun = true;
                    work();
                });
            }
            catch (SqliteException mismatch) when (!hasBegun && SqliteDamage.IsReportedBy(mismatch)
                && _lastVerdict == TablesCheck.Verdict.Intact)
            {
                // The check has found only the changes of another program.
                WriteOnce(work);
            }
        }
    }

    /// <summary>As <see cref="Write"/>, with another file as the schema <c>next</c>, and without checks of foreign keys.</summary>
    public void WriteBeside(string other, Action work)
    {
        lock (_gate)
        {
            Write(() => { });
            try
            {
                Run("PRAGMA foreign_keys = OFF");
                Attach(other, "next");
                Transact(work);
            }
            catch (SqliteException damage) when (SqliteDamage.IsReportedBy(damage))
            {
                // Either file may be the damaged one. The other costs less, and the next write checks this one.
                Suspect(damage);
                Close();
                DeleteFiles(other);
                throw;
            }
            finally
            {
                Close();
            }
        }
    }

    public override int Execute(string sql, params ReadOnlySpan<object?> values) => Prepared(sql, values).ExecuteNonQuery();

    public override object? Ask(string sql, params ReadOnlySpan<object?> values) => Prepared(sql, values).ExecuteScalar();

    public override List<object?[]> Rows(string sql, params ReadOnlySpan<object?> values) => RowsOf(Prepared(sql, values));

    public override void Lend(bool mayCreate, Action<ProjectionTables> work)
    {
        if (!mayCreate)
        {
            AttachLive();
            _guard.Apply(() => work(Tables));
            return;
        }

        // First without the live file, where a class that looks for its own tables would find the old ones.
        Execute("SAVEPOINT creation");
        try
        {
            if (_guard.Create(() => work(Tables)).Intersect(Names("SELECT name FROM _tables")).FirstOrDefault() is { } other)
            {
                throw DropOfOther(other);
            }
        }
        catch (Exception cause) when (
            Live is not null && cause.GetBaseException() is SqliteException { SqliteErrorCode: raw.SQLITE_ERROR })
        {
            Execute("ROLLBACK TO creation");
            AttachLive();
            _guard.Create(() => work(Tables));
        }
    }

    public override bool IsOwnFailure(Exception cause) => cause is SqliteException
    {
        SqliteErrorCode: raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB or raw.SQLITE_FULL or raw.SQLITE_IOERR or raw.SQLITE_BUSY,
    };

    public override List<(string Name, string Kind)> AllTables() =>
        Rows("SELECT name, type FROM sqlite_master WHERE type IN ('table', 'view') AND name NOT GLOB 'sqlite_*' ORDER BY rowid")
            .ConvertAll(row => ((string)row[0]!, (string)row[1]!));

    public override void MakeRoomFor(string table, string model)
    {
        base.MakeRoomFor(table, model);
        Drop([(table, "table")]);
    }

    /// <summary>The file in which a read model is rebuilt.</summary>
    public static string NextFile(string live, string model) => $"{live}.{Digest.Short(model)}.next";

    public static void DeleteFiles(string database) => Array.ForEach([$"{database}-wal", $"{database}-shm", database], DiskNames.Delete);

    public override void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Close();
        }
    }

    protected override void Drop(List<(string Name, string Kind)> tables)
    {
        Run("PRAGMA defer_foreign_keys = ON");
        tables.ForEach(table => Execute($"DROP {table.Kind} IF EXISTS main.{Quote(table.Name)}"));
    }

    private ProjectionTables Tables => new(this, _connection!, _transaction!);

    private void WriteOnce(Action work)
    {
        var isDone = false;
        try
        {
            if (Interlocked.Exchange(ref _suspicion, null) is { } met)
            {
                throw met;
            }

            if (_connection is null)
            {
                Open();
            }

            Transact(work);
            isDone = true;
        }
        catch (SqliteException damage) when (SqliteDamage.IsReportedBy(damage))
        {
            DiscardIfDamaged(damage);
            throw;
        }
        finally
        {
            if (!isDone)
            {
                Close();
            }
        }
    }

    private void Transact(Action work)
    {
        using var transaction = _transaction = _connection!.BeginTransaction();
        work();
        transaction.Commit();
    }

    private SqliteCommand Prepared(string sql, ReadOnlySpan<object?> values)
    {
        if (!_prepared.TryGetValue((sql, values.Length), out var command))
        {
            if (_prepared.Count == MaxPrepared)
            {
                Forget();
            }

            _prepared[(sql, values.Length)] = command = _connection!.CreateCommand();
            command.CommandText = sql;
            for (var i = 0; i < values.Length; i++)
            {
                command.Parameters.Add(new SqliteParameter { ParameterName = $"${i}" });
            }
        }

        command.Transaction = _transaction;
        for (var i = 0; i < values.Length; i++)
        {
            command.Parameters[i].Value = values[i] ?? DBNull.Value;
        }

        return command;
    }

    internal static SqliteConnection Connect(string database, SqliteOpenMode mode)
    {
        var settings = new SqliteConnectionStringBuilder
        {
            DataSource = UriOf(database),
            Mode = mode,
            Pooling = false,
            Vfs = ChecksumVfs.Name,
        };
        var connection = new SqliteConnection(settings.ToString()) { DefaultTimeout = 30 };
        connection.Open();
        return connection;
    }

    private void Open()
    {
        _connection = Connect(file, SqliteOpenMode.ReadWriteCreate);
        var hasChecksums = ChecksumVfs.Reserve(_connection);
        if (hasChecksums && !ChecksumMark.IsSet(_connection))
        {
            TablesCheck.AcceptChanges(file, _ => true);
        }

        _guard.Watch(_connection);
        Run("PRAGMA journal_mode = WAL");
        Run("PRAGMA synchronous = NORMAL");
        Run("PRAGMA fullfsync = ON");
        Run("PRAGMA cache_size = -16384");
        Run("PRAGMA wal_autocheckpoint = 8192");
        Run("PRAGMA journal_size_limit = 67108864");
        var hasDropped = false;
        Transact(() =>
        {
            ModelRecord.CreateTables(this);
            FirstReleaseTables.AddColumns(this);
            ChecksumMark.Set(this);
            hasDropped = DropUndeclared();
            FirstReleaseTables.Adopt(this, declared);
        });
        if (hasDropped && declared.Count == 0)
        {
            // Without it the file keeps its size. No read model is left, so all that remains gets new checksums.
            using var ignored = new MismatchScope();
            Run("VACUUM");
            TablesCheck.AcceptChanges(file, _ => true);
        }
    }

    private void Run(string sql)
    {
        using var command = _connection!.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }

    private bool DropUndeclared()
    {
        var before = AllTables().Count;
        const string All = "SELECT name FROM _projections UNION SELECT name FROM _controls UNION SELECT model FROM _tables";
        var kept = declared.SelectMany(model => new[] { model.Name, model.Name + ModelRecord.StartSuffix }).Append(ChecksumMark.Name);
        foreach (var name in Names(All).Except(kept))
        {
            Drop(name);
            Execute("DELETE FROM _controls WHERE name = $0", name);
            DeleteFiles(NextFile(file, name));
        }

        FirstReleaseTables.DropUndeclared(this, declared);
        return AllTables().Count < before;
    }

    private void AttachLive()
    {
        if (Live is not null && Ask("SELECT 1 FROM pragma_database_list WHERE name = $0", ProjectionGuard.LiveSchema) is null)
        {
            Attach(Live.FilePath, ProjectionGuard.LiveSchema);
        }
    }

    private void Attach(string other, string schema) => Run($"ATTACH '{UriOf(other)}?mode=ro' AS {schema}");

    private static string UriOf(string path) => $"file:{Uri.EscapeDataString(path)}";

    private void Close()
    {
        Forget();
        _connection?.Dispose();
        _connection = null;
    }

    private void Forget()
    {
        foreach (var command in _prepared.Values)
        {
            command.Dispose();
        }

        _prepared.Clear();
    }
}
