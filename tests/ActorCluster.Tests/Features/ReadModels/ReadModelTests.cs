using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Tables made of events, and questions asked of them in SQL.</summary>
public sealed class ReadModelTests : IDisposable
{
    private static readonly ReadModelSettings Orders = new(
        "orders", "orders", "orders", "id",
        [
            new("amount", "$.payment.amount", "INTEGER"),
            new("first", "$.items[0].sku", "TEXT"),
            new("id", "$.id", "TEXT"),
            new("kind", "@type", "TEXT"),
            new("last", "@offset", "INTEGER"),
            new("price", "$.price", "REAL"),
        ]);

    private readonly string folder = Directory.CreateTempSubdirectory("read-models-").FullName;
    private readonly QueryService queries;
    private readonly List<SqliteDatabase> databases = [];

    public ReadModelTests()
    {
        queries = new QueryService(File("read-models.db"), TimeSpan.FromSeconds(30));
    }

    public void Dispose()
    {
        databases.ForEach(database => database.Dispose());
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Rows_are_made_of_events_and_later_events_replace_the_columns_that_they_have()
    {
        var table = Open(Orders);
        Assert.Empty(Apply(table,
        [
            Event(1, "placed", """{"id":"o-1","payment":{"amount":7},"items":[{"sku":"s"}],"price":1.5}"""),
            Event(2, "placed", """{"id":"o-2","items":[]}"""),
            Event(3, "paid", """{"id":"o-1","payment":{"amount":8},"price":null}"""),
        ]));
        Assert.Equal(["8 s o-1 paid 3 null", "null null o-2 placed 2 null"], await RowsAsync("select * from orders order by id"));
        Assert.Equal(3, table.Record.At.Position);
        Assert.Equal(["orders 3"], await RowsAsync("select name, position from _projections"));
    }

    [Fact]
    public async Task Events_that_do_not_fit_are_skipped_and_counted_and_the_rest_goes_on()
    {
        var table = Open(Orders);
        var skipped = Apply(table,
        [
            Event(1, "t", "no json"),
            Event(2, "t", """{"amount":1}"""),
            Event(3, "t", """{"id":"o-1","payment":{"amount":"many"}}"""),
            Event(4, "t", """{"id":"o-1"}"""),
        ]);
        Assert.Equal([1, 2, 3], skipped.Select(each => each.Offset.Value));
        Assert.StartsWith("its data is not JSON", skipped[0].Reason);
        Assert.Equal("it has no value at $.id for the key column 'id'", skipped[1].Reason);
        Assert.Equal("\"many\" is no INTEGER", skipped[2].Reason);
        Assert.Equal(["orders 3 3 \"many\" is no INTEGER"], await RowsAsync("select name, events, last_offset, last_reason from _skipped"));
        Assert.Equal(["1"], await RowsAsync("select count(*) from orders"));
    }

    [Theory]
    [InlineData("3.0", "1.0", "3 1")]
    [InlineData("3e0", "1e2", "3 100")]
    [InlineData("\"3\"", "\"2.5\"", "3 2.5")]
    [InlineData("9007199254740993", "true", "9007199254740993 1")]
    public async Task Numbers_are_read_however_a_language_writes_them(string amount, string price, string row)
    {
        var table = Open(Orders);
        Assert.Empty(Apply(table, [Event(1, "t", Priced(amount, price))]));
        Assert.Equal([row], await RowsAsync("select amount, price from orders"));
    }

    [Theory]
    [InlineData("3.5", "1", "3.5 is no INTEGER")]
    [InlineData("1e30", "1", "1e30 is no INTEGER")]
    [InlineData("1", "\"NaN\"", "\"NaN\" is no REAL")]
    [InlineData("1", "\"-Infinity\"", "\"-Infinity\" is no REAL")]
    [InlineData("1", "1e999", "1e999 is no REAL")]
    [InlineData("1", "\"a\\nb\"", "\"a\\nb\" is no REAL")]
    public void A_number_that_does_not_fit_has_its_event_skipped_with_the_reason_on_one_line(string amount, string price, string reason)
    {
        var table = Open(Orders);
        var skipped = Apply(table, [Event(1, "t", Priced(amount, price)), Event(2, "t", """{"id":"o-2"}""")]);
        Assert.Equal((new Offset(1), reason), Assert.Single(skipped));
        Assert.Equal(2, table.Record.At.Position);
    }

    [Fact]
    public async Task The_time_of_an_event_is_in_milliseconds_in_a_column_of_integers()
    {
        var other = Open(Orders with { Columns = [new("id", "$.id", "TEXT"), new("at", "@at", "INTEGER")] });
        Apply(other, [Event(1, "t", """{"id":"o-1"}""")]);
        Assert.Equal(["o-1 1000"], await RowsAsync("select id, at from orders"));
    }

    [Theory]
    [InlineData("drop table orders", "only a SELECT on the read models is allowed")]
    [InlineData("insert into orders (id) values ('x')", "only a SELECT on the read models is allowed")]
    [InlineData("with x as (select 1) delete from orders", "only a SELECT on the read models is allowed")]
    [InlineData("pragma query_only = 0", "only a SELECT on the read models is allowed")]
    [InlineData("attach database 'other.db' as other", "only a SELECT on the read models is allowed")]
    [InlineData("begin", "only a SELECT on the read models is allowed")]
    [InlineData("vacuum into 'copy.db'", "only a SELECT on the read models is allowed")]
    [InlineData("select 1; select 2", "one statement at a time, please: 'select 2' follows the first")]
    [InlineData("select 1; --\r/*\nselect 2; --*/", "one statement at a time, please: 'select 2; --*/' follows the first")]
    [InlineData("  ", "there is no statement")]
    public async Task Anything_but_one_SELECT_is_refused(string sql, string message)
    {
        var table = Open(Orders);
        Assert.Equal(message, await queries.RefusalOfAsync(sql));
    }

    [Fact]
    public async Task Mistakes_in_SQL_are_told()
    {
        var table = Open(Orders);
        Assert.Contains("no such table: missing", await queries.RefusalOfAsync("select * from missing"));
        Assert.Contains("syntax error", await queries.RefusalOfAsync("selec 1"));
        Assert.StartsWith("Must add values", await queries.RefusalOfAsync("select $id"));
    }

    [Fact]
    public async Task A_query_has_parameters_a_limit_of_rows_and_a_limit_of_time()
    {
        var table = Open(Orders);
        Apply(table, [.. Enumerable.Range(1, 9).Select(i => Event(i, "t", $$"""{"id":"o-{{i}}"}"""))]);
        Assert.Equal(["o-3"], await RowsAsync("select id from orders where id = $id;", ("$id", "o-3")));
        var cut = await queries.SelectAsync("select id from orders", 5);
        Assert.True(cut is { IsTruncated: true, Rows.Count: 5 });
        const string endless = "with recursive n(i) as (select 1 union all select i + 1 from n) select max(i) from n";
        var hasty = new QueryService(File("read-models.db"), TimeSpan.FromMilliseconds(500));
        var stopped = await hasty.RefusalOfAsync(endless);
        Assert.Equal("the query was stopped: it took longer than 0.5 s", stopped);
    }

    [Theory]
    [InlineData("select zeroblob(2000000000)", "string or blob too big")]
    [InlineData("select zeroblob(900000000)", "string or blob too big")]
    [InlineData("select 1\0 from nothing", "there is a zero character in the statement")]
    public async Task An_answer_that_no_memory_holds_is_refused(string sql, string message)
    {
        Open(Orders);
        Assert.Contains(message, await queries.RefusalOfAsync(sql));
    }

    [Fact]
    public async Task An_answer_has_a_limit_of_bytes()
    {
        Open(Orders);
        var small = new QueryService(File("read-models.db"), TimeSpan.FromSeconds(30)) { MaxBytes = 2 << 20 };
        Assert.Single((await small.SelectAsync("select zeroblob(1500000)")).Rows);
        var refused = await small.RefusalOfAsync("select zeroblob(1500000) union all select zeroblob(1500000)");
        Assert.Equal("the answer has more than 2 MiB: narrow the query, or page with limit and offset", refused);
    }

    [Fact]
    public async Task Tables_that_were_made_by_hand_stay()
    {
        Open(Orders);
        using (var connection = new SqliteConnection($"Data Source={File("read-models.db")};Pooling=False"))
        {
            connection.Open();
            using var command = connection.CreateCommand();
            command.CommandText = "create table cities (name text)";
            command.ExecuteNonQuery();
        }

        Open(Orders with { Name = "sales", Table = "sales" });
        Assert.Equal(["0"], await RowsAsync("select count(*) from cities"));
        Assert.Contains("no such table", await queries.RefusalOfAsync("select * from orders"));
    }

    [Fact]
    public async Task A_node_without_read_models_says_so() =>
        Assert.StartsWith("this node has no read models", await queries.RefusalOfAsync("select 1"));

    private static string Priced(string amount, string price) => $$$"""{"id":"o-1","payment":{"amount":{{{amount}}}},"price":{{{price}}}}""";

    private static Event Event(long offset, string type, string data) => new(new(offset), 1000, type, "", Encoding.UTF8.GetBytes(data));

    private static List<(Offset Offset, string Reason)> Apply(ReadModelTable table, Event[] events) => table
        .Apply(new ChangeBatch([.. events.Select(Change.Of)], new Checkpoint(events[^1].Offset.Value), HasMore: false))
        .ConvertAll(skipped => (skipped.Last, skipped.Reason!));

    private string File(string name) => Path.Combine(folder, name);

    /// <summary>As a node does that declares this read model and no other.</summary>
    private ReadModelTable Open(ReadModelSettings model)
    {
        databases.Add(new SqliteDatabase(File("read-models.db"), [model]));
        return ReadModelTable.Create(databases[^1], model, 0, 0);
    }

    private async Task<IEnumerable<string>> RowsAsync(string sql, params (string Name, object? Value)[] parameters)
    {
        var table = await queries.SelectAsync(sql, 100, parameters.ToDictionary(each => each.Name, each => each.Value));
        return table.Rows.Select(row => string.Join(' ', row.Select(value => value ?? "null")));
    }
}
