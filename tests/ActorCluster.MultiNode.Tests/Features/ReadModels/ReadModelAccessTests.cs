using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Access;
using Xunit;

namespace ActorCluster.MultiNode.Tests.ReadModels;

/// <summary>Queries over HTTP, at a node with read models of each source.</summary>
[Collection(PostgresCollection.Name)]
public sealed class ReadModelAccessTests(PostgresServer server)
{
    private const string ByKey = """key = id, columns.id { path = "@key", type = TEXT }""";
    private const string Models = $$"""
        actorcluster.read-models {
          events { topic = t, table = events, {{ByKey}}, columns.unit_price { path = "$", type = DECIMAL } }
          mine { keys = "mine/", table = mine, {{ByKey}} }
          hidden { keys = "secret/", table = hidden, {{ByKey}}, columns.n { path = "$", type = INTEGER } }
          runs { sagas = "*", table = runs, {{ByKey}} }
        }

        """;

    [Fact]
    public Task With_SQLite_a_user_reads_no_more_than_the_roles_allow() => RunAsync("");

    [FactNeeding("postgres")]
    public Task With_PostgreSQL_a_user_reads_no_more_than_the_roles_allow() =>
        RunAsync($$"""actorcluster.read-model-store { database = postgresql, connection-string = "{{server.NewDatabase()}}" }""");

    [FactNeeding("postgres")]
    public async Task A_table_of_the_application_needs_root_although_only_capitals_tell_it_from_a_read_model()
    {
        var database = server.NewDatabase();
        await using var served = await ServedNode.AloneAsync(
            $$"""{{Models}}actorcluster.read-model-store { database = postgresql, connection-string = "{{database}}" }""");
        await served.Node.AddUserAsync("reader", TestUsers.Permission("read +queries"));
        await served.Node.EnableAuthAsync();
        using ActorClusterClient root = TestUsers.ClientOf(served.Client, "root"), reader = TestUsers.ClientOf(served.Client, "reader");
        await root.QueryAsync("select * from events");
        PostgresServer.Execute(database, """CREATE TABLE actorcluster."Events" AS SELECT 1 AS id""");

        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => reader.QueryAsync("select * from \"Events\""));

        Assert.Equal(ErrorCodes.PermissionDenied, refusal.Code);
        Assert.Single((await root.QueryAsync("select * from \"Events\"")).Rows);
    }

    private static async Task RunAsync(string store)
    {
        await using var served = await ServedNode.AloneAsync(Models + store);
        await FillAsync(served);
        await served.Node.AddUserAsync("reader", TestUsers.Permission("read +queries"), TestUsers.Permission("read mine/*"));
        await served.Node.EnableAuthAsync();
        using var reader = TestUsers.ClientOf(served.Client, "reader");
        Assert.Equal(["=a", "mine/a"], (await reader.QueryAsync("select events.id, mine.id from events, mine")).Rows.Single());
        var builtIn = await reader.QueryAsync(
            "select prefix || keys from _keys union select id from _sagas union select name from _topics order by 1");
        Assert.Equal(["1", "mine/1"], builtIn.Rows.Select(row => row[0]));
        var seen = $"_seen_{ActorCluster.ReadModels.Digest.Short("hidden")}";
        foreach (var from in new[] { "hidden", "runs", "_skipped", "_controls", seen, "mine join hidden using (id)" })
        {
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => reader.ReadModels.QueryAsync($"select 1 from {from}"));
            Assert.Equal(ErrorCodes.PermissionDenied, refusal.Code);
        }

        Assert.True((await reader.ReadModels.GetAsync("hidden")).ReadModels is [{ From: "", Skipped: 1, LastSkipped: null }]);
        Assert.DoesNotContain("secret", string.Concat(served.Node.Replica.Metrics.ToPrometheus()));
        Assert.Contains("read_model=\"hidden\"} 1", string.Concat(served.Node.Replica.Metrics.ToPrometheus()));
    }

    private static async Task FillAsync(ServedNode served)
    {
        using var client = new ActorClusterClient(served.Client);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{served.Http}/v1/") };
        await client.Topics.PublishAsync("t", new NewEvent("x", "=a", "19.99"));
        await client.Keys.PutAsync("mine/a", "1");
        await client.Keys.PutAsync("secret/a", "\"secret\"");
        for (var i = 1L; i <= 5; i++)
        {
            using var saga = new StringContent("""{"definition": {"name": "wait", "steps": [{"name": "a", "signal": "go"}]}}""");
            using var started = await http.PostAsync("sagas", saga);
            Assert.True(started.IsSuccessStatusCode, await started.Content.ReadAsStringAsync());
            var counts = await client.QueryAsync("select count(*), (select count(*) from hidden) from runs");
            Assert.Equal([i, 0L], counts.AcceptIncomplete().Rows[0]);
        }

        var typed = await client.ReadModels.QueryAsync("select *, 1 = 1 as is_sold from events where unit_price = $p", new { p = 19.99m });
        Assert.Equal([new Sale("=a", 19.99m, true)], typed.As<Sale>());
        Assert.Equal(
            "id,unit_price\r\n'=a,19.99\r\n",
            await http.GetStringAsync("query?sql=select+*+from+events+where+id=$id&param.id==a&format=csv"));
        Assert.True(await client.ReadModels.QueryAsync("select * from runs", maxRows: 2) is { Rows.Count: 2, IsTruncated: true });
        Assert.Equal(ErrorCodes.NotFound, (await Assert.ThrowsAsync<ActorClusterException>(() => client.ReadModels.PauseAsync("x"))).Code);
    }

    private sealed record Sale(string Id, decimal UnitPrice, bool IsSold);
}
