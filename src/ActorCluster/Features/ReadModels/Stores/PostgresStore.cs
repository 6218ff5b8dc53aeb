using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Queries;
using ActorCluster.Settings;
using Npgsql;

namespace ActorCluster.ReadModels.Stores;

/// <summary>
/// The read models of all nodes in one schema. A lane belongs to the session that holds its advisory lock, and is written through that
/// session alone. Other nodes end a session that has gone silent, which also rolls back its open batch. A rebuild fills a second schema.
/// </summary>
internal sealed class PostgresStore : IModelStore
{
    public const string Locked = "another session of PostgreSQL has locked a table of a read model: see pg_locks";

    private const int QueryConnections = 10;
    private const int ControlConnections = 2;
    private const int ConnectSeconds = 4;

    private const string Holder = """
        SELECT CASE WHEN a.wait_event_type = 'Client' AND a.state_change < clock_timestamp() - $1 THEN pg_terminate_backend(l.pid) END
        FROM pg_locks l LEFT JOIN pg_stat_activity a ON a.pid = l.pid
        WHERE l.locktype = 'advisory' AND l.granted AND l.objsubid = 1 AND (l.classid::bigint << 32 | l.objid::bigint) = $0
          AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
        """;

    private readonly PostgresSettings _settings;
    private readonly string[] _declared;
    private readonly Lazy<NpgsqlDataSource> _controls;
    private readonly Lazy<NpgsqlDataSource> _lanes;
    private readonly Lazy<NpgsqlDataSource> _queries;
    private readonly ConcurrentDictionary<long, (int Times, long At)> _ended = new();
    private volatile bool _isPrepared;

    public PostgresStore(PostgresSettings settings, string node, IReadOnlyList<IReadModel> models)
    {
        (_settings, _declared) = (settings, [.. models.Select(model => model.Name)]);
        var silence = (long)settings.TakeoverAfter.TotalMilliseconds;
        _controls = Source(ControlConnections, $"-c idle_in_transaction_session_timeout={silence}");
        _queries = Source(QueryConnections, "-c extra_float_digits=1 -c idle_in_transaction_session_timeout=30s", isReadOnly: true);

        // A commit that a crash loses takes its position with it, so it need not wait for the disk. Plans that were made while a table
        // was empty must not scan it later.
        _lanes = Source(0, "-c synchronous_commit=off -c enable_seqscan=off -c lock_timeout=5s", isReadOnly: true);

        Lazy<NpgsqlDataSource> Source(int pooled, string options, bool isReadOnly = false) => new(() =>
        {
            var text = new NpgsqlConnectionStringBuilder(settings.ConnectionString)
            {
                Pooling = pooled > 0,
                MinPoolSize = 0,
                MaxPoolSize = Math.Max(1, pooled),
                Enlist = false,
                NoResetOnClose = true,
                MaxAutoPrepare = pooled > 0 ? 0 : 100,
                SearchPath = $"{Schema}, public",
            };
            text.Timeout = text.ShouldSerialize("Timeout") ? text.Timeout : ConnectSeconds;
            text.GssEncryptionMode = text.ShouldSerialize("GSS Encryption Mode") ? text.GssEncryptionMode : GssEncryptionMode.Disable;
            text.ApplicationName ??= $"actorcluster {node}";
            text.Options = $"{text.Options} -c standard_conforming_strings=on -c jit=off {options}";

            // Npgsql takes a read-only session for a read-only server. Where it looks for a writable one, only the transactions of
            // queries are read-only, and a lane becomes so after it has connected, which Npgsql must not remember.
            var target = text.TargetSessionAttributes ?? Environment.GetEnvironmentVariable("PGTARGETSESSIONATTRS");
            var seeksWritable = "read-write".Equals(target, StringComparison.OrdinalIgnoreCase);
            text.Options += isReadOnly && !seeksWritable ? " -c default_transaction_read_only=on" : "";
            text.HostRecheckSeconds = seeksWritable && !text.Pooling ? 0 : text.HostRecheckSeconds;
            if (target is null && text.Host?.Contains(',') == true)
            {
                text.TargetSessionAttributes = "primary";
            }

            return NpgsqlDataSource.Create(text);
        });
    }

    public bool IsShared => true;

    private string Schema => ModelDatabase.Quote(_settings.Schema);

    /// <summary>PostgreSQL's own text for a lock's time limit names neither a table nor another session.</summary>
    public static string Explain(Exception cause) =>
        cause is PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable } ? Locked : cause.Message;

    public T Use<T>(Func<ModelDatabase, T> work)
    {
        try
        {
            using var database = Open(_controls);
            if (!_isPrepared)
            {
                Prepare(database, Schema);
                _isPrepared = true;
            }

            return database.Read(() => work(database));
        }
        catch (NpgsqlException)
        {
            // The server may have restarted, perhaps from a backup.
            _isPrepared = false;
            _queries.Value.Clear();
            _controls.Value.Clear();
            throw;
        }
    }

    /// <summary>A synchronous commit of any write also flushes all commits before it.</summary>
    public void Flush(string model, long position) => Use(database =>
    {
        const string Touch = "UPDATE _controls SET paused = paused WHERE name = $0 "
            + "AND EXISTS (SELECT 1 FROM _projections WHERE name = $0 AND position >= $1)";
        database.Execute("SET LOCAL synchronous_commit = on");
        return database.Execute(Touch, model, position) > 0 ? true : throw new TablesMovedException();
    });

    public ModelDatabase? TryClaim(string model, Lane lane)
    {
        var key = LockOf($"{lane} {model}");
        if (IsHeld(key))
        {
            return null;
        }

        var (database, isClaimed) = (Open(_lanes), false);
        try
        {
            if (database.Ask("SELECT pg_try_advisory_lock($0)", key) is not true)
            {
                return null;
            }

            database.Execute("SET default_transaction_read_only = on");
            if (lane == Lane.Next)
            {
                database.Schema = NextSchema(model);
                database.Execute($"SET search_path = {NextSchema(model)}, public");
                Prepare(database, NextSchema(model));
            }

            isClaimed = true;
            return database;
        }
        finally
        {
            if (!isClaimed)
            {
                database.Dispose();
            }
        }
    }

    public void Release(ModelDatabase claimed) => claimed.Dispose();

    public void Swap(ModelDatabase next, ModelRecord built)
    {
        try
        {
            next.Write(() => Move(next, built));
        }
        catch (PostgresException busy) when (busy.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected)
        {
            throw new ProjectionException("the swap waits for long queries or open transactions on the old tables", busy);
        }
    }

    public void ClearNext(string model) => Use(database =>
    {
        const string IsLeft = "SELECT pg_try_advisory_xact_lock($0) FROM pg_namespace WHERE nspname = $1";
        return database.Ask(IsLeft, LockOf($"{Lane.Next} {model}"), NextSchema(model)) is true
            ? database.Execute($"DROP SCHEMA IF EXISTS {NextSchema(model)} CASCADE")
            : 0;
    });

    public IQuerySession Query(SqlRequest request) => new PostgresQuery(_queries.Value, _settings.Schema, request);

    public void Dispose()
    {
        foreach (var source in new[] { _controls, _lanes, _queries }.Where(source => source.IsValueCreated))
        {
            source.Value.Dispose();
        }
    }

    private static void Prepare(PostgresDatabase database, string schema) => database.Write(() =>
    {
        // Without the lock as long as all is there: a frozen node may hold it.
        if (database.Ask("SELECT to_regclass($0) IS NULL", $"{schema}._controls") is true)
        {
            database.LockSchema();
            database.Execute($"CREATE SCHEMA IF NOT EXISTS {schema}");
            ModelRecord.CreateTables(database);
        }
    });

    /// <summary>
    /// Ends a holder that is silent. If that happens again and again, the writers are slow and not dead: each gets twice as long then,
    /// or no node would ever finish the batch.
    /// </summary>
    private bool IsHeld(long key)
    {
        var (times, at) = _ended.GetValueOrDefault(key);
        times = Stopwatch.GetElapsedTime(at) < 6 * Patience() ? times : 0;
        var holders = Use(control => control.Rows(Holder, key, Patience()));
        if (holders is [[true]])
        {
            _ended[key] = (times + 1, Stopwatch.GetTimestamp());
        }

        return holders.Count > 0;

        TimeSpan Patience() => _settings.TakeoverAfter * (1 << Math.Clamp(times - 1, 0, 6));
    }

    private void Move(ModelDatabase database, ModelRecord built)
    {
        var (from, tables) = (NextSchema(built.Name), database.TablesOf(built.Name));

        // New queries wait behind the swap, so it must not wait long itself.
        database.Execute($"SET LOCAL search_path = {Schema}; SET LOCAL lock_timeout = '2s'; SET LOCAL synchronous_commit = on");
        ModelControl.RequireWanted(database, built);
        database.Execute("SELECT FROM _projections WHERE name = $0 FOR UPDATE", built.Name);
        const string Guarded =
            "SELECT relname::text FROM pg_class WHERE relnamespace = $0::regnamespace AND relname = ANY($1) AND relrowsecurity";
        if (database.Ask(Guarded, Schema, built.Tables.ToArray()) is string guarded)
        {
            throw new ProjectionException(
                $"the swap would lose the row-level security of {guarded}: revoke its grants and disable that security first", null);
        }

        var grants = database.Rows(
            """
            SELECT format('GRANT SELECT ON %I TO %s', relname, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
            FROM pg_class, aclexplode(relacl) WHERE relnamespace = $0::regnamespace AND relname = ANY($1) AND privilege_type = 'SELECT'
            """,
            Schema,
            built.Tables.ToArray());
        database.DropReplacedBy(built);
        tables.ForEach(table => database.Execute($"ALTER {table.Kind} {from}.{ModelDatabase.Quote(table.Name)} SET SCHEMA {Schema}"));
        grants.ForEach(grant => database.Execute((string)grant[0]!));
        built.Insert(database);
        database.Execute($"DROP TABLE {from}._projections, {from}._skipped, {from}._tables, {from}._controls; DROP SCHEMA {from}");
    }

    private PostgresDatabase Open(Lazy<NpgsqlDataSource> source) =>
        new(source.Value.OpenConnection(), LockOf("")) { Schema = Schema, Declared = _declared };

    private string NextSchema(string model) => $"{_settings.Schema}_next_{Digest.Short(model)}";

    private long LockOf(string name) => Convert.ToInt64(Digest.Short($"actorcluster {_settings.Schema} {name}")[1..], 16);
}
