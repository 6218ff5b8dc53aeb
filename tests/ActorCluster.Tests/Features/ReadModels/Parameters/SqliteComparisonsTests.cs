using System.Text.Json;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Parameters;
using ActorCluster.ReadModels.Stores;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.ReadModels.Parameters;

/// <summary>Rows 1 and 2 hold the same values, as a class stores them and as JSON spells them. Row 3 holds smaller ones.</summary>
public sealed class SqliteComparisonsTests : IDisposable
{
    private static readonly Guid s_id = Guid.Parse("fa1b2c3d-0000-0000-0000-00000000000f");
    private static readonly DateTimeOffset s_due = new(2030, 1, 2, 23, 0, 0, TimeSpan.Zero);

    private readonly string _file = Path.GetTempFileName();

    public SqliteComparisonsTests()
    {
        using var connection = SqliteDatabase.Connect(_file, SqliteOpenMode.ReadWrite);
        using var command = connection.CreateCommand();
        command.CommandText = $"""
            create table bills (n integer, id text unique, due text unique, total numeric, price text, hash blob);
            insert into bills values (1, $id, $due, $total, $total, x'01'), (2, '{s_id}', '2030-01-03T04:00:00+05:00', 100, '100', null),
                (3, '{Guid.Empty}', '2030-01-02 21:00:00', 9, '9.0', x'02');
            alter table bills add span text;
            update bills set span = iif(n = 3, '7.00:00:00', '30.00:00:00');
            create table lines (price integer unique);
            """;
        command.Parameters.AddRange(new SqliteParameter[] { new("$id", s_id), new("$due", s_due), new("$total", 100m) });
        command.ExecuteNonQuery();
    }

    public void Dispose() => File.Delete(_file);

    [Fact]
    public Task A_parameter_matches_by_value_from_the_node_and_from_the_client()
    {
        var earlier = s_due.AddHours(-1).ToOffset(TimeSpan.FromHours(9));
        (string Condition, object Value, string Rows)[] cases =
        [
            ("id = $p", s_id, "12"), ("$p=bills.\"id\" -- $p", s_id, "12"), ("id <> $p", s_id, "3"), ("id in ('$p', $p)", s_id, "12"),
            ("not id = $p", s_id, "3"), ("id = coalesce($p, id)", s_id, "12"), ("id >= $p", s_id, "12"), ("id < $p", s_id, "3"),
            ("id in (select value from json_each($p))", new[] { s_id }, "12"), ("($p is null or id = $p)", s_id, "12"),
            ("due > $p", earlier, "12"), ("$p > due", earlier, "3"), ("due = $p", s_due, "12"), ("due = $p", s_due.UtcDateTime, "12"),
            ("due between $p and $p", s_due, "12"), ("due not between $p and $p", s_due, "3"), ("due not in ($p, $p)", s_due, "3"),
            ("due in (select value from json_each($p))", new[] { s_due }, "12"), ("due < $p", s_due.AddTicks(1), "123"),
            ("due > $p", DateTime.MinValue, "123"), ("due < $p", DateTimeOffset.MaxValue, "123"),
            ("julianday(due) > julianday($p)", earlier, "12"), ("due = $p", "2030-01-02 21:00:00.0000000+09:00", "3"),
            ("total > $p", 9m, "12"), ("1 group by n having sum(total) > $p", 9m, "12"), ("price > $p", 9m, "12"),
            ("price = $p", 100m, "12"), ("price in ($p)", 9.00m, "3"), ("price < $p", 9.00000000000000000001m, "3"),
            ("hash = $p", new byte[] { 2 }, "3"), ("n = $p", DayOfWeek.Tuesday, "2"),
            ("price < $p", 10, "3"), ("price < $p", 10.5, "3"), ("$p < bills.price", 10f, "12"), ("price = $p", 100, "12"),
            ("price <> $p", 9L, "12"), ("price not in ($p)", 100, "3"), ("price between 1 and $p", (byte)20, "3"),
            ("price in (select value from json_each($p))", new[] { 100 }, "12"),
            ("span < $p", TimeSpan.FromDays(10), "3"), ("span > $p", TimeSpan.FromHours(23), "123"),
            ("span = $p", TimeSpan.FromDays(7), "3"), ("span between $p and $p", TimeSpan.FromDays(30), "12"),
            ("id = $p", new Id<Guid>(s_id), "12"), ("id <> $p", new Id<Guid>(s_id), "3"), ("id in ($p)", new Id<Guid>(s_id), "12"),
            ("id in (select value from json_each($p))", new[] { new Id<Guid>(s_id) }, "12"), ("n > $p", new Id<int>(2), "3"),
            ("n = $p ->> 'value'", new Id<int>(2), "2"), ("json_object('value', n) in ($p)", new Id<int>(2), "2"),
            ("n = $p", """{"value":2}""", ""),
        ];
        return Assert.AllAsync(cases, async each =>
        {
            var sent = JsonElement.Parse(SqlValues.Of(ValueSerializer.Default).Write(new { p = each.Value }).Span).GetProperty("p");
            foreach (var value in new[] { each.Value, ParameterValues.Of(sent) })
            {
                var table = await QueryAsync($"select n from bills where {each.Condition}", value);
                Assert.Equal(each.Rows, string.Concat(table.As<int>().Order()));
            }
        });
    }

    [Fact]
    public async Task Indexes_still_serve_and_columns_keep_their_names()
    {
        Assert.StartsWith("SEARCH", $"{(await QueryAsync("explain query plan select * from bills where id = $p", s_id)).Rows[0][3]}");
        Assert.StartsWith("SEARCH", $"{(await QueryAsync("explain query plan select * from bills where due > $p", s_due)).Rows[0][3]}");
        Assert.Equal(["due > $p"], (await QueryAsync("select due > $p from bills", s_due)).Columns);
    }

    [Theory]
    [InlineData("lines where price > $p")]
    [InlineData("bills where id = $p")]
    [InlineData("lines l cross join bills b on b.id = 'a' where l.price > $p")]
    public async Task Indexes_serve_integers(string source) =>
        Assert.DoesNotContain((await QueryAsync($"explain query plan select * from {source}", 7)).Rows, row => $"{row[3]}"[..4] == "SCAN");

    private async Task<ActorCluster.ReadModels.QueryTable> QueryAsync(string sql, object? value)
    {
        var table = await new QueryService(_file, TimeSpan.FromSeconds(30))
            .SelectAsync(sql, 9, new Dictionary<string, object?> { ["p"] = value });
        return table;
    }

    private readonly record struct Id<T>(T Value);
}
