using System.Data;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorCluster.ReadModels.Projecting;
using Npgsql;

namespace ActorCluster.ReadModels.Stores;

/// <summary>One open connection to PostgreSQL. It never connects again, so it cannot write once it has lost its locks.</summary>
/// <param name="connection">Its search path begins with the schema of its tables.</param>
/// <param name="schemaLock">The advisory lock under which tables are made and dropped.</param>
internal sealed partial class PostgresDatabase(NpgsqlConnection connection, long schemaLock) : ModelDatabase
{
    private NpgsqlTransaction? _transaction;

    /// <summary>The schema of its tables, ready for SQL.</summary>
    public required string Schema { get; set; }

    /// <summary>The names of this node's read models.</summary>
    public required string[] Declared { get; init; }

    public override bool IsPostgres => true;

    public override void Write(Action work)
    {
        using var transaction = _transaction = connection.BeginTransaction(IsolationLevel.ReadCommitted);
        Execute("SET TRANSACTION READ WRITE");
        work();
        transaction.Commit();
    }

    public override int Execute(string sql, params ReadOnlySpan<object?> values)
    {
        using var command = Command(sql, values);
        return command.ExecuteNonQuery();
    }

    public override object? Ask(string sql, params ReadOnlySpan<object?> values)
    {
        using var command = Command(sql, values);
        return command.ExecuteScalar();
    }

    public override List<object?[]> Rows(string sql, params ReadOnlySpan<object?> values)
    {
        using var command = Command(sql, values);
        return RowsOf(command);
    }

    /// <summary>
    /// A commit runs the query of a held cursor, and this one's fails. After a rollback the session is read-only, and the cursor is gone.
    /// </summary>
    public override void Lend(bool mayCreate, Action<ProjectionTables> work)
    {
        Execute("DECLARE the_node_alone_commits CURSOR WITH HOLD FOR SELECT ('the node alone commits' || left(random()::text, 0))::int");
        var tables = new ProjectionTables(this, connection, _transaction!);
        if (mayCreate)
        {
            SpareOtherTables(() => work(tables));
        }
        else
        {
            work(tables);
        }

        Execute("CLOSE the_node_alone_commits");
    }

    public override bool IsOwnFailure(Exception cause) =>
        connection.State != ConnectionState.Open || cause is NpgsqlException { IsTransient: true };

    /// <summary>The limit makes the planner look each key up: its statistics lag behind a table that grows fast.</summary>
    public override List<object?[]> Find(TableShape table, List<object?[]> keys) => keys.Count == 0 ? [] : Rows(
        $"SELECT found.* FROM {Given(table, table.Key)}, LATERAL (SELECT {List(table, table.All)} FROM {NameOf(table)} stored "
        + $"WHERE {Matches(table, table.Key)} LIMIT 1) found",
        Arrays(table, table.Key, keys));

    public override void Upsert(TableShape table, List<object?[]> rows)
    {
        if (rows.Count > 0)
        {
            Execute(UpsertOf(table, $"SELECT * FROM {Given(table, table.All)}"), Arrays(table, table.All, rows));
        }
    }

    public override void Delete(TableShape table, int[] columns, List<object?[]> rows)
    {
        if (rows.Count > 0)
        {
            Execute(
                $"DELETE FROM {NameOf(table)} stored USING {Given(table, columns)} WHERE {Matches(table, columns)}",
                Arrays(table, columns, rows));
        }
    }

    public override List<(string Name, string Kind)> AllTables()
    {
        LockSchema();
        return Rows("""
            SELECT relname::text, CASE relkind WHEN 'v' THEN 'VIEW' WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'TABLE' END FROM pg_class
            WHERE relnamespace = quote_ident(current_schema())::regnamespace AND relkind IN ('r', 'p', 'v', 'm') ORDER BY oid
            """).ConvertAll(row => ((string)row[0]!, (string)row[1]!));
    }

    public void LockSchema() => Execute("SELECT pg_advisory_xact_lock($0)", schemaLock);

    public override void Dispose() => connection.Dispose();

    /// <summary>Converts values that SQLite's driver takes and PostgreSQL's refuses.</summary>
    public static object Bindable(object? value) => value switch
    {
        string text => ColumnType.WithoutZero(text),
        Enum named => Convert.ToInt64(named, CultureInfo.InvariantCulture),
        DateTimeOffset time => time.ToUniversalTime(),
        _ => value ?? DBNull.Value,
    };

    /// <summary>An array for each column: one statement then takes any number of rows.</summary>
    public static object?[] Arrays(TableShape table, int[] columns, List<object?[]> rows)
    {
        return Array.ConvertAll(columns, object? (i) => table.Columns[i].Type switch
        {
            "TEXT" => Column<string?>(i),
            "INTEGER" => Column<long?>(i),
            "REAL" => Column<double?>(i),
            "DECIMAL" => Column<decimal?>(i),
            _ => Column<byte[]?>(i),
        });

        T[] Column<T>(int i) => [.. rows.Select(row => (T)row[i]!)];
    }

    /// <summary>Without CASCADE: a view that a user has put on a table makes the swap fail, and is not lost.</summary>
    protected override void Drop(List<(string Name, string Kind)> tables)
    {
        foreach (var same in Enumerable.Reverse(tables).GroupBy(table => table.Kind).OrderBy(same => same.Key == "TABLE"))
        {
            Execute($"DROP {same.Key} {string.Join(", ", same.Select(table => Quote(table.Name)))}");
        }
    }

    /// <summary>In small letters, as PostgreSQL reads the names in a query.</summary>
    protected override string NameOf(string declared) => Quote(declared.ToLowerInvariant());

    /// <summary>Without its schema, a dropped table's name could mean a user's table in <c>public</c>.</summary>
    protected override string NameOf(TableShape table) => $"{Schema}.{NameOf(table.Name)}";

    protected override string TypeOf(string declared) => declared switch
    {
        "TEXT" => "text",
        "INTEGER" => "bigint",
        "REAL" => "double precision",
        "DECIMAL" => "numeric",
        _ => "bytea",
    };

    [GeneratedRegex("""'[^']*'|"[^"]*"|--.*|/\*(?s:.*?)\*/|(?<!\w)\$([0-9]{1,5})""")]
    private static partial Regex Placeholder();

    /// <summary>
    /// DROP … IF EXISTS finds a user's table in <c>public</c>. CREATE … IF NOT EXISTS finds the table that a class had under its former
    /// name, where all events would count twice. Either fails here, and so is rolled back.
    /// </summary>
    private void SpareOtherTables(Action create)
    {
        const string InReach = """
            SELECT c.oid::bigint, relname::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE nspname = ANY(current_schemas(false)) ORDER BY c.oid
            """;
        const string Locked = """
            SELECT relation::bigint FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'relation' AND mode = 'AccessExclusiveLock'
            """;
        Execute("SET LOCAL client_min_messages = notice");
        var (before, existing) = (Rows(InReach), "");
        connection.Notice += Note;
        try
        {
            create();
        }
        finally
        {
            connection.Notice -= Note;
        }

        // Other sessions may drop tables meanwhile. A drop of this session keeps its lock until the transaction ends.
        var vanished = before.ExceptBy(Rows(InReach).Select(row => row[0]), row => row[0]);
        if (vanished.IntersectBy(Rows(Locked).Select(row => row[0]), row => row[0]).FirstOrDefault() is [_, string dropped])
        {
            throw DropOfOther(dropped);
        }

        // Only a notice's text has the name, within the quotation marks of the server's language.
        var left = Rows("SELECT name, model FROM _tables WHERE model <> ALL($0)", [Declared]);
        if (left.Find(row => Regex.IsMatch(existing, $@"[""«»]\s?{Regex.Escape((string)row[0]!)}\s?[""«»]")) is [var table, var owner])
        {
            throw new ProjectionException($"table {table} is one of read model {owner}: drop it first, or use another", null);
        }

        void Note(object sender, NpgsqlNoticeEventArgs told) =>
            existing += told.Notice.SqlState == PostgresErrorCodes.DuplicateTable ? told.Notice.MessageText : "";
    }

    private string Given(TableShape table, int[] columns) =>
        $"ROWS FROM ({string.Join(", ", columns.Select((_, i) => $"unnest(${i})"))}) given ({List(table, columns)})";

    private string Matches(TableShape table, int[] columns) =>
        string.Join(" AND ", columns.Select(i => NameOf(table.Columns[i].Name)).Select(name => $"stored.{name} = given.{name}"));

    private NpgsqlCommand Command(string sql, ReadOnlySpan<object?> values)
    {
        // PostgreSQL counts parameters from 1.
        var text = values.IsEmpty ? sql : Placeholder().Replace(sql, match =>
            match.Groups[1].Success ? $"${int.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture) + 1}" : match.Value);
        var command = new NpgsqlCommand(text, connection);
        foreach (var value in values)
        {
            command.Parameters.Add(new() { Value = Bindable(value) });
        }

        return command;
    }
}
