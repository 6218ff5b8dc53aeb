using System.Data;
using System.Globalization;
using System.Text;
using ActorCluster.ReadModels.Parameters;
using ActorCluster.ReadModels.Stores;
using Npgsql;
using NpgsqlTypes;

namespace ActorCluster.ReadModels.Queries;

/// <summary>
/// A query in a read-only transaction that is rolled back. Such a transaction could still read other schemas, take locks that outlast it
/// or run SQL from a text. So the server first parses the query and says which tables it has locked, and which functions are pure.
/// </summary>
internal sealed class PostgresQuery(NpgsqlDataSource source, string schema, SqlRequest request) : IQuerySession
{
    private const string Locked = """
        SELECT found.schema = quote_ident($1), (parse_ident(found.identity))[2], found.identity
        FROM pg_lock_status() held, pg_identify_object('pg_class'::regclass, held.relation, 0) found
        WHERE held.pid = pg_backend_pid() AND held.locktype = 'relation' AND found.type <> 'index'
        """;

    /// <summary>Many harmless functions of the catalog have a form that depends on the time zone, beside an immutable one.</summary>
    private const string Impure = """
        SELECT proname::text FROM pg_proc
        WHERE proname = ANY($1::name[]) OR (proname = ANY($2::name[]) AND pronargs > 0 AND pronargs - pronargdefaults <= 1)
        GROUP BY proname, pronamespace
        HAVING NOT (bool_and(provolatile = 'i') OR (pronamespace = 'pg_catalog'::regnamespace
          AND (proname ~ $3 OR (bool_or(provolatile = 'i') AND bool_and(provolatile <> 'v')))))
        """;

    private const string TextColumns = """
        SELECT attname::text FROM pg_attribute JOIN pg_class owner ON owner.oid = attrelid
        WHERE relnamespace = to_regnamespace(quote_ident($1)) AND atttypid IN ('text'::regtype, 'varchar'::regtype)
          AND relkind IN ('r', 'v') AND left(relname, 1) <> '_'
        """;

    private const string Harmless = "^(jsonb?_.*|to_jsonb?|row_to_json|array_to_json|array_to_string|concat|concat_ws|format|to_char|"
        + "to_date|to_number|make_timestamptz|now|clock_timestamp|random|gen_random_uuid|convert_from|convert_to|money|system|bernoulli|"
        + "pg_typeof|pg_sleep)$";

    private NpgsqlConnection? _connection;
    private NpgsqlCommand? _query;
    private SqlText? _text;

    public Task<IReadOnlySet<string>> TablesAsync() => TranslateAsync<IReadOnlySet<string>>(async () =>
    {
        var text = _text = new SqlText(request);
        await ConnectAsync(async connection =>
        {
            // Before the transaction, whose locks must be those of the query alone.
            if (PostgresComparisons.MayApplyTo(request))
            {
                var columns = (await RowsAsync(TextColumns, schema)).Select(row => (string)row[0]!)
                    .Concat(request.BuiltIn.SelectMany(table => table.Shape.Columns).Select(column => column.Name));
                var sql = PostgresComparisons.Rewrite(request, columns.ToHashSet(StringComparer.OrdinalIgnoreCase));
                text = _text = new SqlText(request with { Sql = sql });
            }

            await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, request.Cancellation);
            var ms = (long)Math.Ceiling(request.Timeout.TotalMilliseconds);
            return await RowsAsync($"SET TRANSACTION READ ONLY; SET LOCAL statement_timeout = {ms}; SET LOCAL lock_timeout = {ms * 4 / 5}");
        });
        _query = CommandOf(text);
        await (await _query.ExecuteReaderAsync(CommandBehavior.SchemaOnly, request.Cancellation)).DisposeAsync();
        var tables = await RowsAsync(Locked, schema);
        if (tables.Find(table => table[0] is not true) is { } other)
        {
            throw new QueryRefusedException($"{SqlRequest.OnlySelect}, and {other[2]} is none");
        }

        if (text.Called.Count + text.Selected.Count > 0
            && await RowsAsync(Impure, text.Called.ToArray(), text.Selected.ToArray(), Harmless) is [[var function], ..])
        {
            throw new QueryRefusedException($"{SqlRequest.OnlySelect}, and the function {function} may do more");
        }

        return tables.Select(table => (string)table[1]!).ToHashSet();
    });

    public Task<List<ModelRecord>> RecordsAsync() => TranslateAsync(async () =>
        ModelRecord.Parse(await (_connection is null ? ConnectAsync(_ => RowsAsync(ModelRecord.Select)) : RowsAsync(ModelRecord.Select))));

    public Task<QueryTable> RunAsync() => TranslateAsync(async () =>
    {
        await using var reader = await _query!.ExecuteReaderAsync(CommandBehavior.SequentialAccess, request.Cancellation);
        var columns = Enumerable.Range(0, reader.FieldCount).Select(reader.GetName).ToList();
        List<IReadOnlyList<object?>> rows = [];
        for (var bytes = 0L; await reader.ReadAsync(request.Cancellation);)
        {
            if (rows.Count == request.MaxRows)
            {
                return new QueryTable(columns, rows, IsTruncated: true);
            }

            var row = new object?[columns.Count];
            for (var i = 0; i < row.Length; i++)
            {
                var text = await ReadTextAsync(reader, i);
                bytes += Math.Max(sizeof(long), text?.Length ?? 0);
                row[i] = bytes > request.MaxBytes ? throw request.TooLarge()
                    : text is null ? null : ValueOf(text, reader.GetDataTypeOID(i));
            }

            rows.Add(row);
        }

        return new QueryTable(columns, rows, IsTruncated: false);
    });

    /// <summary>Closing rolls the transaction back.</summary>
    public ValueTask DisposeAsync() => _connection?.DisposeAsync() ?? default;

    /// <summary>The numbers are those of pg_type: boolean, bytea, integers, floats, numeric.</summary>
    private static object ValueOf(string text, uint type) => type switch
    {
        16 => text == "t" ? 1L : 0L,
        17 when text.StartsWith(@"\x", StringComparison.Ordinal) => Convert.FromHexString(text.AsSpan(2)),
        20 or 21 or 23 or 1700 when long.TryParse(text, CultureInfo.InvariantCulture, out var whole) => whole,
        700 or 701 => double.Parse(text, CultureInfo.InvariantCulture),
        1700 when decimal.TryParse(text, CultureInfo.InvariantCulture, out var exact) => exact,
        _ => text,
    };

    /// <summary>A text takes the type that its place needs, as a literal does.</summary>
    private static NpgsqlParameter ParameterOf(object? value) => value switch
    {
        null => new() { Value = DBNull.Value, NpgsqlDbType = NpgsqlDbType.Unknown },
        string text when ParameterValues.LocalTimeOf(text) is { } time =>
            ParameterOf(time.ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFFzzz", CultureInfo.InvariantCulture)),
        string text => new() { Value = ColumnType.WithoutZero(text), NpgsqlDbType = NpgsqlDbType.Unknown },
        ExactNumber number => ParameterOf(number.Value),
        WrappedValue wrapped => ParameterOf(wrapped.Json),
        bool flag => ParameterOf(flag ? "1" : "0"),
        _ => new() { Value = PostgresDatabase.Bindable(value) },
    };

    private async ValueTask<string?> ReadTextAsync(NpgsqlDataReader reader, int column)
    {
        if (await reader.IsDBNullAsync(column, request.Cancellation))
        {
            return null;
        }

        await using var value = await reader.GetStreamAsync(column, request.Cancellation);
        var bytes = value.Length <= SqlRequest.MaxValueBytes ? new byte[value.Length]
            : throw new QueryRefusedException("string or blob too big");
        await value.ReadExactlyAsync(bytes, request.Cancellation);
        return Encoding.UTF8.GetString(bytes);
    }

    private NpgsqlCommand CommandOf(SqlText text)
    {
        var values = text.Values.ToList();
        List<string> builtIn = [];
        foreach (var (shape, rows) in request.BuiltIn)
        {
            var arrays = string.Join(", ", shape.All.Select(i => $"${values.Count + i + 1}"));
            builtIn.Add(
                $"{shape.Name} ({string.Join(", ", shape.Columns.Select(column => column.Name))}) AS (SELECT * FROM unnest({arrays}))");
            values.AddRange(PostgresDatabase.Arrays(shape, shape.All, rows));
        }

        var with = builtIn.Count == 0 ? "" : $"WITH {string.Join(", ", builtIn)} ";
        var command = Command(
            $"{with}SELECT * FROM ({text}) answer LIMIT {(request.MaxRows < 0 ? "ALL" : request.MaxRows + 1L)}", [.. values]);
        command.AllResultTypesAreUnknown = true;
        return command;
    }

    /// <summary>The server may have closed the connections in the pool, for example by its <c>idle_session_timeout</c>.</summary>
    private async Task<T> ConnectAsync<T>(Func<NpgsqlConnection, Task<T>> first)
    {
        _connection = await source.OpenConnectionAsync(request.Cancellation);
        try
        {
            return await first(_connection);
        }
        catch (NpgsqlException cause) when (_connection.State != ConnectionState.Open && cause.InnerException is not TimeoutException)
        {
            await _connection.DisposeAsync();
            source.Clear();
            return await first(_connection = await source.OpenConnectionAsync(request.Cancellation));
        }
    }

    private NpgsqlCommand Command(string sql, object?[] values)
    {
        // The server stops a slow query itself. This limit is for a server that has gone silent.
        var command = new NpgsqlCommand(sql, _connection) { CommandTimeout = (int)request.Timeout.TotalSeconds + 3 };
        command.Parameters.AddRange(Array.ConvertAll(values, ParameterOf));
        return command;
    }

    private async Task<List<object?[]>> RowsAsync(string sql, params object?[] values)
    {
        await using var command = Command(sql, values);
        await using var reader = await command.ExecuteReaderAsync(request.Cancellation);
        List<object?[]> rows = [];
        while (await reader.ReadAsync(request.Cancellation))
        {
            rows.Add(ModelDatabase.RowOf(reader));
        }

        return rows;
    }

    private async Task<T> TranslateAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            throw new ReadUnavailableException($"{PostgresStore.Locked}; repeat the query later");
        }
        catch (PostgresException failure)
            when (failure.SqlState == PostgresErrorCodes.IndeterminateDatatype && _text?.ParameterIn(failure.MessageText) is { } name)
        {
            throw new QueryRefusedException($"PostgreSQL cannot tell the type of {name} there: give it one, as in {name}::text");
        }
        catch (PostgresException failure) when (_connection?.State == ConnectionState.Open && !failure.IsTransient)
        {
            throw failure.SqlState == PostgresErrorCodes.QueryCanceled ? request.TooSlow() : new QueryRefusedException(failure.MessageText)
            {
                IsOfUnknownName = failure.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedColumn,
            };
        }
        catch (Exception failure) when (failure is NpgsqlException or System.Net.Sockets.SocketException)
        {
            // Its message names the server and the user, which only root may see.
            throw new ReadUnavailableException(
                "PostgreSQL cannot answer now; repeat the query later. If it stays so, 'actorcluster readmodel list' says why");
        }
        catch (Exception failure) when (failure is InvalidCastException or NotSupportedException or EncoderFallbackException)
        {
            throw new QueryRefusedException($"a parameter cannot be sent: {failure.Message}");
        }
    }
}
