using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.ReadModels.Parameters;
using ActorCluster.ReadModels.Queries;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>What a query can and cannot do.</summary>
[Collection(PostgresCollection.Name)]
public sealed class QueryTests(PostgresServer server)
{
    private const string Model = """
        m { topic = t, table = m, key = id, columns { id { path = "$", type = INTEGER }, name { path = "@type", type = TEXT } } }
        """;

    [Fact]
    public async Task A_number_too_large_for_SQLite_is_refused_and_not_made_negative()
    {
        using var bench = server.Bench("sqlite");
        var node = bench.Start(Model);
        await node.SettleAsync();

        var refusal = await Assert.ThrowsAsync<QueryRefusedException>(
            () => node.QueryAsync("select $id", values: new Dictionary<string, object?> { ["id"] = ulong.MaxValue }));

        Assert.Contains("18446744073709551615", refusal.Message);
    }

    [Theory, BothDatabases]
    public async Task A_query_has_parameters_and_limits(string database)
    {
        using var bench = server.Bench(database);
        bench.Publish("it's", "1", "2", "3");
        var node = bench.Start(Model);
        await node.SettleAsync();
        const string Sql = """
            -- $no; comment
            SELECT id, '$no; \', upper(m.name) "a;""b", cast(id as numeric(9, 1)) / 4.0, id > 2 FROM m /* it's */
            WHERE id >= $min AND name = @name AND (:city IS NULL OR name = :city) ORDER BY id DESC LIMIT $rows; -- end
            """;
        var values = new Dictionary<string, object?> { ["min"] = "2", ["@name"] = "it's", ["city"] = null, ["rows"] = 9L };
        var table = await node.QueryAsync(Sql.ReplaceLineEndings("\r\n"), maxRows: 1, values: values);
        Assert.Equal((@"3 $no; \ IT'S 0.75 1", true, "a;\"b"), (SteppedNode.Text(table.Rows), table.IsTruncated, table.Columns[2]));
        Assert.Contains("$absent", await RefusalAsync(node, "select $absent"));
        var large = database == "sqlite" ? "zeroblob(500000)" : "repeat('x', 500000)";
        Assert.Contains("more than 1 MiB", await RefusalAsync(node, $"select {large} from m"));
        node.QueryTimeout = TimeSpan.FromMilliseconds(100);
        Assert.Equal(
            "the query was stopped: it took longer than 0.1 s",
            await RefusalAsync(node, "with recursive n(i) as (select 1 union all select i + 1 from n) select max(i) from n"));
    }

    [Theory, BothDatabases]
    public async Task A_list_and_a_number_of_JSON_are_parameters(string database)
    {
        using var bench = server.Bench(database);
        bench.Publish("a", "1", "2");
        bench.Publish("b", "3");
        var node = bench.Start(Model);
        await node.SettleAsync();
        var each = database == "sqlite" ? "json_each" : "json_array_elements_text";
        var table = await node.QueryAsync(
            $"select id from m where name in (select value from {each}($names)) and id + 0 > $min",
            values: new() { ["names"] = """["a", "c"]""", ["min"] = new ExactNumber(1.5m) });
        Assert.Equal("2", SteppedNode.Text(table.Rows));
    }

    [Theory, BothDatabases]
    public async Task Durations_and_typed_IDs_match_a_text_column_by_value(string database)
    {
        using var bench = server.Bench(database);
        bench.Publish("7.00:00:00", "1");
        bench.Publish("30.00:00:00", "2");
        var node = bench.Start(Model);
        await node.SettleAsync();
        (string Condition, object Value, string Row)[] cases =
        [
            ("name < $p", TimeSpan.FromDays(10), "1"), ("name = $p", new { Value = "7.00:00:00" }, "1"),
            ("name <> $p", new { Value = "7.00:00:00" }, "2"), ("name in ($p)", new { Value = "30.00:00:00" }, "2"),
            ("name = $p or id = 2", new { Value = "it's \\" }, "2"),
        ];
        foreach (var (condition, value, row) in cases)
        {
            var sent = ParameterValues.Of(JsonSerializer.SerializeToElement(value));
            var table = await node.QueryAsync($"select id from m where {condition}", values: new() { ["p"] = sent });
            Assert.Equal(row, SteppedNode.Text(table.Rows));
        }
    }

    [Fact]
    public async Task A_path_ignores_case_unless_the_event_has_the_exact_name()
    {
        using var bench = server.Bench("sqlite");
        bench.Publish("a", "{'Total':5}", "{'Total':9,'total':7}");
        Assert.Equal("12", await bench.Start(Model.Replace("\"$\"", "\"$.total\"")).SettledAsync("select sum(id) from m"));
    }

    [Theory, BothDatabases]
    public async Task Times_and_GUIDs_match_a_text_column_by_value_as_objects_and_as_JSON(string database)
    {
        var (id, at) = (Guid.Parse("0a1b2c3d-0000-0000-0000-00000000000f"), new DateTimeOffset(2030, 1, 3, 3, 0, 0, TimeSpan.FromHours(5)));
        using var bench = server.Bench(database);
        bench.Publish($"{id}".ToUpperInvariant(), "1");
        bench.Publish("2030-01-02T22:00:00Z", "2");
        bench.Publish("2030-01-02T23:00:00Z", "3");
        var node = bench.Start(Model);
        await node.SettleAsync();
        (string Condition, object Value, string Rows)[] cases =
        [
            ("name = $v", id, "1"), ("name in ($v)", $"{id}", "1"), ("name = $v", at, "2"), ("name > $v", $"{at:O}", "3"),
            ("name between $v and $v", at.UtcDateTime, "2"), ("name in ($v)", at, "2"),
        ];
        await Assert.AllAsync(cases, async each => Assert.Equal(each.Rows, SteppedNode.Text(
            (await node.QueryAsync($"select id from m where {each.Condition}", values: new() { ["v"] = each.Value })).Rows)));
    }

    [Fact]
    public async Task A_GUID_and_a_time_find_their_rows_in_a_declared_table()
    {
        var (id, at) = ("0a1b2c3d-0000-0000-0000-00000000000f", new DateTimeOffset(2030, 1, 2, 0, 0, 0, TimeSpan.Zero));
        using var bench = server.Bench("sqlite");
        bench.Publish(id, "1");
        bench.Publish("2030-01-02T00:00:00", "2");
        var node = bench.Start(Model);
        await node.SettleAsync();

        Assert.Equal("1", await FindAsync("name = $v", Guid.Parse(id)));
        Assert.Equal("2", await FindAsync("name >= $v", at.DateTime));
        Assert.Equal("2", await FindAsync("julianday(name) = julianday($v)", at.ToOffset(TimeSpan.FromHours(5))));

        async Task<string> FindAsync(string condition, object value) =>
            SteppedNode.Text((await node.QueryAsync($"select id from m where {condition}", values: new() { ["v"] = value })).Rows);
    }

    [Theory, BothDatabases]
    public async Task Rows_are_grouped_by_an_expression_that_tests_a_parameter(string database)
    {
        const string Group = "case when $all is null then name else 'all' end";
        using var bench = server.Bench(database);
        bench.Publish("a", "1", "2");
        var node = bench.Start(Model);
        await node.SettleAsync();
        var table = await node.QueryAsync($"select {Group}, count(*) from m group by {Group}", values: new() { ["all"] = null });
        Assert.Equal("a 2", SteppedNode.Text(table.Rows));
    }

    [FactNeeding("postgres")]
    public async Task A_parameter_whose_place_gives_it_no_type_is_named_with_the_cast_that_helps()
    {
        using var bench = server.Bench("postgresql");
        var node = bench.Start(Model);
        await node.SettleAsync();
        Dictionary<string, object?> values = new() { ["n"] = 1L, ["q"] = "ab" };

        var refusal = await Assert.ThrowsAsync<QueryRefusedException>(() => node.QueryAsync("select $n, concat($q)", values: values));

        Assert.Contains("$q::text", refusal.Message);
        Assert.Equal("a", SteppedNode.Text((await node.QueryAsync("select left(concat($q::text), $n::int)", values: values)).Rows));
    }

    [Theory, BothDatabases]
    public async Task A_query_waits_for_a_table_however_it_names_it(string database)
    {
        using var bench = server.Bench(database);
        var node = bench.Start(Model);
        await node.SettleAsync();
        node.Execute("CREATE VIEW v AS SELECT * FROM m");
        bench.Publish("x", "1");
        foreach (var from in new[] { "M", "\"m\"", "v", "(select 1 as id) x join m using (id)", "(select 'x' as name) x natural join m" })
        {
            Assert.Contains("the answer needs 1", await node.WhyUnavailableAsync($"select count(*) from {from}"));
        }

        Assert.Equal("m", await node.RowsAsync("select 'm'"));
    }

    [FactNeeding("postgres")]
    public async Task A_query_in_PostgreSQL_only_reads_the_read_models()
    {
        using var bench = server.Bench();
        bench.Publish("x", "1");
        var node = bench.Start(Model);
        await node.SettleAsync();
        node.Execute("CREATE TABLE public.private AS SELECT 1 AS a");
        (string Sql, string Why)[] refused =
        [
            ("delete from m", "only a SELECT"), ("set role akka", "only a SELECT"), ("select 1; commit", "one statement"),
            ("with x as (delete from m returning 1) select 1", "data-modifying"), ("select * from m for update", "read-only"),
            ("select 1 into made", "INTO"), ("select 1) a, (select 2", "syntax error"), ("select $$a$$", "syntax error"),
            ("select * from private", "public.private is none"), ("select * from pg_stats", "is none"), ("table pg_authid", "is none"),
            ("select set_config('search_path', 'x', false)", "set_config"), ("select PG_ADVISORY_LOCK /**/ (1)", "pg_advisory_lock"),
            ("select (1::bigint).pg_advisory_lock", "pg_advisory_lock"), ("select \"current_setting\"('port')", "current_setting"),
            ("select query_to_xml('table private', true, true, '')", "query_to_xml"), ("select U&\"versio\\006e\"()", "does not exist"),
            (@"select E'\'', version() --'", "does not exist"), ("select (array[1])[1:pg_backend_pid()]", "pg_backend_pid"),
        ];
        foreach (var (sql, why) in refused)
        {
            Assert.Contains(why, await RefusalAsync(node, sql));
        }

        Assert.Equal("[1] 1 x 1 2020", await node.RowsAsync("""
            select json_agg(id), round(avg(id), 2), string_agg(left(name, 1), ','), row_number() over (),
              to_char(date_trunc('year', '2020-05-05'::timestamptz), 'YYYY')
            from m, generate_series(1, 1) where coalesce(id, 0) in (1) and extract(year from now()) > length(name::varchar(9))
            """));
    }

    [FactNeeding("postgres")]
    public async Task The_end_of_a_slice_is_no_parameter()
    {
        using var bench = server.Bench("postgresql");
        bench.Publish("a", "2");
        var node = bench.Start(Model);
        await node.SettleAsync();
        var table = await node.QueryAsync("select array_to_string((array[:a, 8, 9])[1:id], '-') from m", values: new() { ["a"] = 7L });
        Assert.Equal("7-8", SteppedNode.Text(table.Rows));
    }

    [Theory, BothDatabases]
    public async Task Built_in_tables_show_the_cluster_and_join_read_models(string database)
    {
        using var bench = server.Bench(database);
        bench.Apply(new ConfigureGroup("t", "mail", new GroupOptions()));
        bench.Publish("t", "1", "2");
        bench.Put("a/b/c", "123");
        bench.Put("a/d", "1");
        bench.StartSaga("s", "order", "1");
        bench.CompleteSaga("s");
        Assert.Equal(
            "s order completed null 1", await bench.Start().RowsAsync("select id, definition, status, parent, duration_ms from _SAGAS"));
        var node = bench.Start(Model);
        Assert.Equal(" 0 2 12; a/ 1 2 12; a/b/ 2 1 8", await node.SettledAsync("select * from _keys"));
        Assert.Equal("1 2 mail 2 0", await node.RowsAsync(
            "select id, t.events, g.name, g.lag, g.position from m join _topics t using (name) "
            + "join _groups g on topic = t.name where id = 1"));
        Assert.Equal("s 1 null", await node.RowsAsync("select s.id, s.version, s.parent from _sagas s"));
    }

    [Fact]
    public void A_text_stays_text_in_CSV() => Assert.Equal(
        "'=1+1,' @a,'-1,-1,0.5,,\"\",\"a,\"\"b\n\",\"'\tx\",\"a;=1\"\r\n",
        QueryCsv.Line(["=1+1", " @a", "-1", -1L, 0.5, null, "", "a,\"b\n", "\tx", "a;=1"]));

    private static async Task<string> RefusalAsync(SteppedNode node, string sql) =>
        (await Assert.ThrowsAsync<QueryRefusedException>(() => node.QueryAsync(sql))).Message;
}
