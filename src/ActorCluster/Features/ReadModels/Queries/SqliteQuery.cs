using ActorCluster.ReadModels.Parameters;
using ActorCluster.ReadModels.Stores;
using ActorCluster.ReadModels.Stores.Checksums;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.ReadModels.Queries;

/// <summary>A query on a connection of its own, which has the file open for reading only.</summary>
/// <param name="file">Null if the node has built-in tables only.</param>
/// <param name="request">The query.</param>
internal sealed class SqliteQuery(string? file, SqlRequest request) : IQuerySession
{
    private const int StepsBetweenLooks = 1000;

    /// <summary>Everything else (pragmas, attached files, transactions, writes) is refused while a statement is prepared.</summary>
    private static readonly int[] AllowedActions = [raw.SQLITE_SELECT, raw.SQLITE_READ, raw.SQLITE_FUNCTION, raw.SQLITE_RECURSIVE];

    /// <summary>
    /// Queries run on the thread pool, which the log needs too: one that takes longer begins again on a thread of its own.
    /// </summary>
    private static readonly TimeSpan LongestOnPool = TimeSpan.FromMilliseconds(5);
    private static readonly SemaphoreSlim LongQueries = new(4 * Environment.ProcessorCount);

    private readonly HashSet<string> _named = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<(string Table, string Column)> _read = [];
    private readonly Dictionary<string, object?> _values = [];
    private SqliteConnection? _connection;
    private string? _checked;
    private List<string> _columns = [];

    /// <summary>Is told if SQLite reports a corrupt file.</summary>
    public Action<SqliteException>? Damaged { get; init; }

    private SqliteConnection Connection => _connection ?? Open();

    public Task<IReadOnlySet<string>> TablesAsync() => Task.FromResult(Translate(Tables));

    public Task<List<ModelRecord>> RecordsAsync() =>
        Task.FromResult(file is null ? [] : Translate(() => ModelRecord.Parse(Rows(ModelRecord.Select))));

    public async Task<QueryTable> RunAsync()
    {
        if (Translate(() => Run(LongestOnPool)) is { } quick)
        {
            return quick;
        }

        if (!await LongQueries.WaitAsync(request.Timeout, request.Cancellation))
        {
            throw new ReadUnavailableException("this node runs too many long queries; repeat the query later, or ask another node");
        }

        try
        {
            return await Task.Factory.StartNew(
                () => Translate(() => Run(request.Timeout)), request.Cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                ?? throw request.TooSlow();
        }
        finally
        {
            LongQueries.Release();
        }
    }

    public ValueTask DisposeAsync() => _connection?.DisposeAsync() ?? default;

    private SqliteConnection Open()
    {
        _connection = new SqliteConnection(new SqliteConnectionStringBuilder
        {
            DataSource = file ?? ":memory:",
            Mode = SqliteOpenMode.ReadOnly,
            Pooling = false,
            Vfs = ChecksumVfs.Name,
            DefaultTimeout = (int)Math.Ceiling(request.Timeout.TotalSeconds),
        }.ToString());
        _connection.Open();
        Rows("BEGIN");
        foreach (var (shape, rows) in request.BuiltIn)
        {
            Rows($"CREATE TEMP TABLE {shape.Name} ({string.Join(", ", shape.Columns.Select(column => $"{column.Name} {column.Type}"))})");
            SqliteDatabase.ForEach(
                _connection, $"INSERT INTO {shape.Name} VALUES ({SqliteDatabase.Places(shape.All)})", shape.All, rows);
        }

        Rows("PRAGMA query_only = 1");
        raw.sqlite3_limit(_connection.Handle!, raw.SQLITE_LIMIT_LENGTH, SqlRequest.MaxValueBytes);
        raw.sqlite3_set_authorizer(_connection.Handle!, Authorize, null);
        return _connection;
    }

    private int Authorize(object data, int action, utf8z a, utf8z b, utf8z database, utf8z trigger)
    {
        if (action == raw.SQLITE_READ)
        {
            _named.Add(a.utf8_to_string());
            _read.Add((a.utf8_to_string(), b.utf8_to_string()));
        }

        // A full-text table asks whether the file has changed.
        var isAllowed = AllowedActions.Contains(action) || (action == raw.SQLITE_PRAGMA && a.utf8_to_string() == "data_version");
        return isAllowed ? raw.SQLITE_OK : raw.SQLITE_DENY;
    }

    private IReadOnlySet<string> Tables()
    {
        // This first read fixes what the transaction sees.
        var stored = Rows("SELECT tbl_name, rootpage FROM main.sqlite_master");
        var sql = request.Sql.TrimStart(';', ' ', '\t', '\r', '\n');
        using var statement = Prepare(sql, out var tail);
        if (statement.IsInvalid || raw.sqlite3_column_count(statement) == 0)
        {
            throw new QueryRefusedException(statement.IsInvalid ? "there is no statement" : SqlRequest.OnlySelect);
        }

        SqlText.RequireEnd(tail);
        SqlText.RequireEnd(tail.Replace('\r', ' ')); // For SQLite, only a line feed ends a comment.
        _checked = raw.sqlite3_sql(statement).utf8_to_string();
        for (var i = 1; i <= raw.sqlite3_bind_parameter_count(statement); i++)
        {
            var name = raw.sqlite3_bind_parameter_name(statement, i).utf8_to_string()
                ?? throw new QueryRefusedException("a parameter needs a name, like $id");
            _values[name] = ParameterValues.Of(name, request.ValueOf(name), request.Values);
        }

        // A column without an alias is named after its expression, which may be rewritten.
        var count = raw.sqlite3_column_count(statement);
        _columns = [.. Enumerable.Range(0, count).Select(i => raw.sqlite3_column_name(statement, i).utf8_to_string())];
        _checked = WrappedValue.Unwrap(_checked, _values);
        if (_values.Count > 0)
        {
            _checked = new SqliteComparisons(_checked, new TextCollations(Connection), TypesOf).Rewrite(_values);
        }

        // The authorizer does not hear of a table that is only joined with USING, so the program is searched too.
        HashSet<long> pages = [];
        var hasVirtualTable = false;
        using var program = raw.sqlite3_stmt_isexplain(statement) == 0 ? Prepare($"EXPLAIN {sql}", out _) : null;
        while (program is not null && raw.sqlite3_step(program) == raw.SQLITE_ROW)
        {
            var operation = raw.sqlite3_column_text(program, 1).utf8_to_string();
            hasVirtualTable |= operation == "VOpen";
            if (operation is "OpenRead" or "ReopenIdx" && raw.sqlite3_column_int(program, 4) == 0)
            {
                pages.Add(raw.sqlite3_column_int64(program, 3));
            }
        }

        // Virtual tables have no pages; these two show all of the file.
        return stored.Select(row => (Name: (string)row[0]!, Page: (long?)row[1] ?? 0))
            .Append((Name: "dbstat", Page: 0L)).Append((Name: "sqlite_dbpage", Page: 0L))
            .Where(table => _named.Contains(table.Name) || pages.Contains(table.Page)
                || (hasVirtualTable && table.Page == 0 && sql.Contains(table.Name, StringComparison.OrdinalIgnoreCase)))
            .Select(table => table.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
    }

    private IEnumerable<string> TypesOf(string name, IEnumerable<string> tables)
    {
        var declared = DeclarationsOf(name).ToList();
        var meant = declared.FindAll(each => tables.Contains(each.Table, StringComparer.OrdinalIgnoreCase));
        return (meant.Count > 0 ? meant : declared).Select(each => each.Type);
    }

    private IEnumerable<(string Table, string Type)> DeclarationsOf(string name)
    {
        foreach (var (table, column) in _read.Where(each => name.Equals(each.Column, StringComparison.OrdinalIgnoreCase)))
        {
            // A view has no declared types, but the tables behind it are read too.
            var code = raw.sqlite3_table_column_metadata(Connection.Handle!, null, table, column, out var type, out _, out _, out _, out _);
            if (code == raw.SQLITE_OK)
            {
                yield return (table, type?.ToUpperInvariant() ?? "");
            }
        }
    }

    private sqlite3_stmt Prepare(string sql, out string tail) =>
        raw.sqlite3_prepare_v2(Connection.Handle!, sql, out var statement, out tail) is var result && result == raw.SQLITE_OK
            ? statement
            : throw new SqliteException(raw.sqlite3_errmsg(Connection.Handle!).utf8_to_string(), result);

    /// <returns>Null if the time is over.</returns>
    private QueryTable? Run(TimeSpan limit)
    {
        var (time, handle) = (System.Diagnostics.Stopwatch.StartNew(), Connection.Handle!);
        raw.sqlite3_progress_handler(handle, StepsBetweenLooks, _ => time.Elapsed > limit ? 1 : 0, null);

        // Single steps can be slow, too.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(request.Cancellation);
        end.CancelAfter(request.Timeout);
        using var stop = end.Token.Register(() => raw.sqlite3_interrupt(handle));
        using var command = new SqliteCommand(_checked, Connection);
        foreach (var (name, value) in _values)
        {
            command.Parameters.AddWithValue(name, Bound(value));
        }

        try
        {
            using var reader = command.ExecuteReader();
            return Read(reader);
        }
        catch (SqliteException failure) when (failure.SqliteErrorCode == raw.SQLITE_INTERRUPT)
        {
            request.Cancellation.ThrowIfCancellationRequested();
            return end.IsCancellationRequested ? throw request.TooSlow() : null;
        }
    }

    private static object Bound(object? value) => value switch
    {
        // A double would round a whole number of more than 53 bits.
        ExactNumber(var whole) when decimal.IsInteger(whole) && Math.Abs(whole) is > (1L << 53) and <= long.MaxValue => (long)whole,
        ExactNumber number => SqliteDatabase.Nearest(number.Value),
        WrappedValue wrapped => wrapped.Json,
        ulong number when number > long.MaxValue => throw new QueryRefusedException($"SQLite has no whole number as large as {number}"),
        _ => value ?? DBNull.Value,
    };

    private QueryTable Read(SqliteDataReader reader)
    {
        List<IReadOnlyList<object?>> rows = [];
        for (var bytes = 0L; reader.Read();)
        {
            if (rows.Count == request.MaxRows)
            {
                return new QueryTable(_columns, rows, IsTruncated: true);
            }

            var row = ModelDatabase.RowOf(reader);
            bytes += row.Sum(value => (long)((value as string)?.Length ?? (value as byte[])?.Length ?? sizeof(long)));
            rows.Add(bytes <= request.MaxBytes ? row : throw request.TooLarge());
        }

        return new QueryTable(_columns, rows, IsTruncated: false);
    }

    private List<object?[]> Rows(string sql)
    {
        using var command = new SqliteCommand(sql, Connection);
        return ModelDatabase.RowsOf(command);
    }

    private T Translate<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (SqliteException failure) when (failure.SqliteErrorCode
            is raw.SQLITE_ERROR or raw.SQLITE_AUTH or raw.SQLITE_MISMATCH or raw.SQLITE_TOOBIG or raw.SQLITE_NOMEM)
        {
            throw new QueryRefusedException(failure.SqliteErrorCode == raw.SQLITE_AUTH ? SqlRequest.OnlySelect : failure.Message)
            {
                IsOfUnknownName = failure.Message.Split(':')[0] is "no such table" or "no such column",
            };
        }
        catch (SqliteException failure) when (SqliteDamage.IsReportedBy(failure))
        {
            Damaged?.Invoke(failure);
            throw new ReadUnavailableException(
                $"the read models of this node cannot be read: {failure.Message} The node checks {file}, and rebuilds it if it is damaged. "
                + "Repeat the query later, or ask another node")
            {
                IsOfDisk = true,
            };
        }
        catch (SqliteException failure)
        {
            throw new ReadUnavailableException(
                $"the read models of this node cannot be read: {failure.Message} Repeat the query later, or ask another node. "
                + "If it stays so, check the node's status, its disk and its limit of open files");
        }
        catch (InvalidOperationException failure)
        {
            // SQLite has no type for the value of a parameter.
            throw new QueryRefusedException(failure.Message);
        }
    }
}
