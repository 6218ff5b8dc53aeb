using ActorCluster.Core.Kv;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>What declarations make of events, keys and sagas.</summary>
[Collection(PostgresCollection.Name)]
public sealed class RulesTests(PostgresServer server)
{
    private const string ById = """table = m, key = id, columns.id { path = "$.id", type = TEXT }""";

    [Fact]
    public void The_rows_of_a_list_share_one_copy_of_the_text_of_their_event()
    {
        var model = ModelBench.Declare("""
            m { topic = t, table = m, key = n, each = "$" }
            m.columns { n { path = "@index", type = INTEGER }, all { path = "@data", type = TEXT } }
            """);
        List<RowEdit> edits = [];

        new RowRules((ReadModelSettings)model[0], isPostgres: false).Read(new(new(1), 0, "", "", "[7,8]"u8.ToArray()), default, edits);

        Assert.Same(edits[0].Values.OfType<string>().Single(), edits[1].Values.OfType<string>().Single());
    }

    [Fact]
    public async Task Deletions_of_large_sagas_are_taken_in_several_batches()
    {
        using var bench = server.Bench("sqlite");
        var node = bench.Start("""m { sagas = d, table = m, key = id, columns.id { path = "@key", type = TEXT } }""");
        List<string> ids = [.. Enumerable.Range(0, 100).Select(id => $"s{id}")];
        ids.ForEach(id => bench.StartSaga(id, "d", $"'{new string('x', 300_000)}'"));
        ids.ForEach(bench.CompleteSaga);
        await node.SettleAsync();
        ids.ForEach(id => bench.Apply(new Core.Sagas.DeleteSaga(id)));

        await node.StepUntilAsync(() => Rows() < ids.Count);

        Assert.InRange(Rows(), 1, ids.Count - 1);
        Assert.Equal("0", await node.SettledAsync("select count(*) from m"));

        long Rows() => (long)node.Parts.Store.Use(database => database.Ask("SELECT count(*) FROM m"))!;
    }

    [Theory]
    [InlineData("$['@timestamp']", "a")]
    [InlineData("$['user.name']", "b")]
    [InlineData("$.user['it''s [0]'][1].x", "c")]
    [InlineData("$['0']", "d")]
    [InlineData("@headers.ce-source", "e")]
    [InlineData("@headers['x.y']", "f")]
    public async Task A_path_reaches_any_name_and_the_headers(string path, string value)
    {
        using var bench = server.Bench("sqlite");
        var data = """{"@timestamp": "a", "user.name": "b", "user": {"name": "no", "it's [0]": [0, {"x": "c"}]}, "0": "d"}"""u8.ToArray();
        Dictionary<string, string> headers = new() { ["ce-source"] = "e", ["x.y"] = "f" };
        bench.Apply(new Core.Events.Publish("t", [new("", "", "{}"u8.ToArray()), new("", "", data) { Headers = headers }]));
        var node = bench.Start($$"""
            m { topic = t, table = m, key = id, where = "{{path}} = '{{value}}'", columns.id { path = "{{path}}", type = TEXT } }
            """);
        Assert.Equal((value, ""), (await node.SettledAsync("select * from m"), await node.RowsAsync("select * from _skipped")));
    }

    [Theory]
    [InlineData("$.n >= 10", "b; c")]
    [InlineData("$.n<10.5", "a; b")]
    [InlineData("$.n != 10", "a; c; d")]
    [InlineData("$.n = null", "d")]
    [InlineData("$.größe == true", "a")]
    [InlineData("$.id IN ('a', 'it''s', 'd')", "a; d")]
    [InlineData("@offset > 3", "d")]
    public async Task A_condition_chooses_events(string condition, string rows)
    {
        using var bench = server.Bench("sqlite");
        bench.Publish("x", "{'id':'a','n':9,'größe':true}", "\uFEFF{'id':'b','n':1e1}", "{'id':'c','n':'11'}", "{'id':'d'}");
        bench.Publish("other", "no JSON");
        var node = bench.Start($$"""m { topic = t, {{ById}}, types = [x], where = "{{condition}}" }""");
        Assert.Equal((rows, ""), (await node.SettledAsync("select * from m"), await node.RowsAsync("select * from _skipped")));
    }

    [Theory]
    [InlineData("$.t > '2027-01-01T00:00:00Z'", "a")]
    [InlineData("$.t < '2027-01-01 00:00'", "b")]
    [InlineData("$.t = '2027-01-01T02:00:00+02:00'", "c")]
    [InlineData("$.t = '2027-01-01 0:00 UTC'", "c")]
    [InlineData("$.t = '2027-01-01t00:00:00z'", "c")]
    [InlineData("$.t = '2027-01-01T01:00+01:00[Europe/Paris]'", "c")]
    [InlineData("$.id > '2027-01-01 00:00'", "")]
    [InlineData("$.t >= '2027-01-01'", "a; b; c")]
    public async Task A_condition_compares_times_however_they_are_written(string condition, string rows)
    {
        using var bench = server.Bench("sqlite");
        bench.Publish("x", "{'id':'a','t':'2027-01-01T00:00:00.500000001Z'}", "{'id':'b','t':'2027-01-01T00:30:00+01:00'}");
        bench.Publish("x", "{'id':'c','t':'2027-01-01 00:00:00'}", "{'id':'d'}");
        Assert.Equal(rows, await bench.Start($$"""m { topic = t, {{ById}}, where = "{{condition}}" }""").SettledAsync("select * from m"));
    }

    [Theory, BothDatabases]
    public async Task A_mirror_that_has_compared_times_as_texts_is_built_again(string database)
    {
        const string EarlierHash = "156A7FE2EEACCA6ECDFB28C18D13371CD31A241601DEDBA04E89028410568A7D";
        const string Model = """
            m { keys = "", table = m, key = id, columns.id { path = "@key", type = TEXT }, where = "$ > '2027-01-01T00:00:00Z'" }
            """;
        using var bench = server.Bench(database);
        bench.Put("a", "'2027-01-01T00:00:00.5Z'");
        using (var earlier = bench.Start(Model))
        {
            await earlier.SettleAsync();
            earlier.Parts.Store.Use(tables => tables.Execute("DELETE FROM m"));
            earlier.Parts.Store.Use(tables => tables.Execute("UPDATE _projections SET declaration = $0", EarlierHash));
            earlier.Parts.Store.Use(tables => tables.Execute("UPDATE _controls SET declaration = $0, known = $0", EarlierHash));
        }

        Assert.Equal("a", await bench.Start(Model).SettledAsync("select * from m"));
    }

    [Theory, BothDatabases]
    public async Task Sums_are_exact_and_an_event_that_overflows_one_is_skipped_whole(string database)
    {
        using var bench = server.Bench(database);
        var node = bench.Start("""
            m {
              topic = t, table = M, key = Id, each = "$", indexes = ["big, money"]
              columns {
                Id { path = "@item.id", type = TEXT }, big { sum = "@item.big", type = INTEGER }
                money { sum = "@item.money", type = DECIMAL, scale = 2 }, dear { count = on, where = "@item.money > 0.2" }
              }
            }
            """);
        bench.Publish("x", Enumerable.Repeat("[{'id':'a','money':0.1}]", 1000));
        await node.SettleAsync();
        bench.Publish("x", "[{'id':'a','big':9223372036854775806,'money':0.30000000000000004}]", "[{'id':'b'},{'id':'a','big':2}]");
        bench.Publish("x", "[{'id':'a','big':1,'money':'1234567890000.01'}]");
        Assert.Equal("a 9223372036854775807 1234567890100.31 2", await node.SettledAsync("select Id, big, money, dear from M"));
        Assert.Equal("offset 1002: the sum in column 'big' would be no INTEGER", node.State.Live.Record!.LastSkipped);
    }

    [Fact]
    public async Task A_sum_that_has_too_many_places_names_the_scale()
    {
        using var bench = server.Bench("sqlite");
        var node = bench.Start($"m {{ topic = t, {ById}, columns.n {{ sum = \"$.n\", type = DECIMAL }} }}");
        bench.Publish("x", "{'id':'a','n':228.63}", "{'id':'a','n':33.3333333333333}");
        await node.SettleAsync();
        Assert.EndsWith("give the column a scale, which rounds each value", node.State.Live.Record!.LastSkipped);
    }

    [Theory, BothDatabases]
    public async Task No_text_stops_a_read_model(string database)
    {
        using var bench = server.Bench(database);
        var node = bench.Start($"m {{ topic = t, {ById}, columns.n {{ sum = \"$.n\", type = INTEGER }} }}");
        var huge = new Random(1).GetHexString(9000);
        for (var i = 0; i < 2; i++)
        {
            bench.Publish("x", @"{'id':'a\u0000b','n':1}", "{'id':'','n':1}", $"{{'id':'{huge}'}}", @"{'id':'c','n':'\u0000'}");
            await node.SettleAsync();
            bench.Publish("x", $"{{'id':'c','n':'{new string('x', 98)}😀😀'}}");
        }

        Assert.Equal(database == "sqlite" ? " 2; a\0b 2" : @" 2; a\u0000b 2", await node.SettledAsync("select * from m where n > 0"));
        Assert.Equal(database == "sqlite" ? 4 : 6, node.State.Live.Record!.Skipped.Count);
        Assert.Single((await node.QueryAsync("select n from m where id = $id", values: new() { ["id"] = "a\0b" })).Rows);
    }

    [Theory, BothDatabases]
    public async Task A_table_of_keys_shows_those_that_are_there_and_a_history_tells_what_it_has_missed(string database)
    {
        using var bench = server.Bench(database);
        var node = bench.Start("""
            m {
              keys = "k/", table = m, key = name, where = "@data != 'off'"
              columns { name { path = "@key", type = TEXT }, value { path = "@data", type = TEXT } }
            }
            log {
              keys = "k/a", history = on, table = log, key = at
              columns { at { path = "@offset", type = INTEGER }, what { path = "@type", type = TEXT } }
            }
            """);
        bench.Put("k/a", "1");
        bench.Delete("k/a");
        bench.Put("k/b", "on");
        bench.Apply(new Put((byte[])[.. "k/"u8, 0xFF, 0], default));
        Assert.Equal(@"k/\xff\x00 ; k/b on", await node.SettledAsync("select * from m"));
        bench.Put("elsewhere", "no query waits for this");
        Assert.Equal("2 put; 3 delete", await node.RowsAsync("select * from log"));
        bench.Put("k/b", "off");
        Assert.Contains("at revision 5 of keys k/ at this node, and the answer needs 7", await node.WhyUnavailableAsync("select * from m"));
        bench.Put("k/a", "2");
        bench.Put("k/a", "3");
        bench.CompactAndReload();
        Assert.Equal(@"k/\xff\x00 ; k/a 3", await node.SettledAsync("select * from m"));
        Assert.Equal("2 put; 3 delete; 9 put", await node.RowsAsync("select * from log"));
        Assert.StartsWith(
            "log a compaction has removed changes after revision 5", await node.RowsAsync("select name, last_reason from _skipped"));
    }

    [Fact]
    public async Task A_comparison_of_keys_goes_on_after_a_crash_in_its_middle()
    {
        const string Model = """m { keys = "", table = m, key = v, columns { v { path = "@data", type = TEXT }, n.count = on } }""";
        using var bench = server.Bench("sqlite");
        Enumerable.Range(0, 6000).ToList().ForEach(i => bench.Put($"{i:d4}", "x"));
        using (var first = bench.Start(Model))
        {
            await first.Lanes[0].StepAsync(looks: true);
            Assert.Equal(83, first.State.Live.Compared!.Percent);
            Assert.Contains("the answer needs 6001", await first.WhyUnavailableAsync("select * from m"));
        }

        bench.Delete("00");
        Assert.Equal("x 5900", await bench.Start(Model).SettledAsync("select * from m"));
    }

    [Theory]
    [InlineData("topic = t, sagas = s", "sagas")]
    [InlineData("topic = t, types = \"placed, paid\"", "types")]
    [InlineData("keys = k", "key")]
    [InlineData("topic = t, where = \"total > 1\"", "where")]
    [InlineData("topic = t, delete.type = gone", "delete.type")]
    [InlineData("topic = t, indexes = [other]", "indexes")]
    [InlineData("topic = t, history = on", "history")]
    [InlineData("topic = t, columns.n { path = \"@item.n\", type = TEXT }", "columns.n.path")]
    [InlineData("topic = t, columns.n { sum = \"$.n\", type = TEXT }", "columns.n.type")]
    public void A_wrong_declaration_is_refused(string settings, string key) => Assert.Equal(
        $"actorcluster.read-models.m.{key}",
        Assert.Single(Assert.Throws<SettingsException>(() => ModelBench.Declare($"m {{ {ById}, {settings} }}")).Errors).Key);

    [Theory]
    [InlineData("connection-string = \"Host=db;Password=secret\"")]
    [InlineData("database = postgresql, connection-string = \"postgres://me:secret@db/shop\"")]
    [InlineData("database = postgresql, connection-string = \"Host=db;Port=secret\"")]
    [InlineData("database = postgresql, connectionstring = \"Host=db;Password=secret\"")]
    public void A_wrong_connection_string_is_not_shown(string settings) =>
        Assert.DoesNotContain(
            "secret", Assert.Throws<SettingsException>(() => ModelBench.Read($"read-model-store {{ {settings} }}")).Message);

    [Fact]
    public void A_declaration_in_JSON_is_the_same_as_in_HOCON() => Assert.Equal(
        Declaration.Of(ModelBench.Declare($"m {{ topic = t, {ById}, types = x, columns.n.count = on }}")[0]),
        Declaration.Of(ModelBench.Declare("""
            "m": {"topic": "t", "table": "m", "key": ["id"], "types": ["x"], "where": [], "each": null,
                  "columns": {"id": {"path": "$.id", "type": "text"}, "n": {"count": true}}}
            """)[0]));
}
