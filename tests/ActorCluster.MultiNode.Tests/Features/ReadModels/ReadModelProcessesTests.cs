using ActorCluster.Client;
using ActorCluster.Server.Nodes;
using Npgsql;
using Xunit;

namespace ActorCluster.MultiNode.Tests.ReadModels;

/// <summary>Three processes count events while they, or their database, fail.</summary>
[Collection(PostgresCollection.Name)]
public sealed class ReadModelProcessesTests(PostgresServer server)
{
    private const string Models = """
        actorcluster.read-models {
          m { topic = t, table = m, key = id, columns { id { path = "@key", type = TEXT }, n.count = on } }
          k { keys = "k/", table = k, key = id, columns { id { path = "@key", type = TEXT }, n { path = "$", type = INTEGER } } }
        }

        """;

    private long _published;

    [Fact]
    public async Task With_SQLite_each_event_counts_once_through_a_kill_and_a_rebuild_under_load()
    {
        await using var cluster = await LocalCluster.StartAsync(Models);
        using var client = ClientOf([.. cluster.Nodes]);
        await WriteAndReadAsync(cluster, client);
        Assert.Equal(3, (await RunAsync(cluster, "readmodel", "pause", "m")).Split("paused").Length - 1);
        for (var i = 0; i < Tier.Pick(8, 30); i++)
        {
            await PublishAsync(client, 1000);
        }

        // The node is busy with the backlog when it dies.
        await client.ReadModels.ResumeAsync("m");
        await LocalCluster.KillAsync(cluster.Nodes[2]);
        await WriteAndReadAsync(cluster, client);
        await RebuildUnderLoadAsync(cluster, client);
        Assert.Contains("m at n1, n2, n3: tables in sqlite: m", await RunAsync(cluster, "readmodel", "show", "m"));
        Assert.Equal(
            "a,b,c\r\n'=1,-2,\r\n",
            await RunAsync(cluster, "query", "select $a a, $b b, null c", "-p", "a==1", "-p", "b:=-2", "-o", "csv"));
    }

    [FactNeeding("postgres"), Long]
    public async Task With_PostgreSQL_each_event_counts_once_through_takeovers_a_crash_of_the_server_and_a_rebuild()
    {
        var database = server.NewDatabase();
        await using var cluster = await LocalCluster.StartAsync(Models + $$"""
            actorcluster.read-model-store { database = postgresql, connection-string = "{{database}};Password=secret", takeover-after = 1s }
            """);
        using var client = ClientOf([.. cluster.Nodes]);
        await WriteAndReadAsync(cluster, client);

        await StrikeWithinBatchAsync(cluster, client, database, LocalCluster.KillAsync);
        await WriteAndReadAsync(cluster, client);

        var frozen = await StrikeWithinBatchAsync(cluster, client, database, PauseAsync);
        try
        {
            using var others = ClientOf([.. cluster.Nodes.Where(node => node.Name != frozen.Name)]);
            await PublishAsync(others, 10);
            Assert.Equal(_published, (await others.QueryAsync("select sum(n) from m")).Rows[0][0]);
        }
        finally
        {
            UnixSignal.Send(frozen.Pid, UnixSignal.Continue);
        }

        await WriteAndReadAsync(cluster, client);

        server.Stop("QUIT");
        try
        {
            await PublishAsync(client, 100);
            await Eventually.HoldsAsync("a node tells of the outage", async () =>
                (await client.ReadModels.GetAsync("m")).ReadModels.Any(model => model.State == "failed"));
        }
        finally
        {
            server.Start();
        }

        await WriteAndReadAsync(cluster, client);
        await RebuildUnderLoadAsync(cluster, client);
        Assert.DoesNotContain("secret", cluster.Log);
    }

    private static ActorClusterClient ClientOf(params RunningNode[] nodes) =>
        new(string.Join(',', nodes.Select(node => node.Client)), TimeSpan.FromSeconds(30));

    private static Task PauseAsync(RunningNode node)
    {
        UnixSignal.Send(node.Pid, UnixSignal.Stop);
        return Task.CompletedTask;
    }

    private static async Task<string> RunAsync(LocalCluster cluster, params string[] arguments)
    {
        var result = await CommandLine.RunAsync([.. arguments, "--endpoints", cluster.Nodes[0].Client]);
        Assert.True(result.ExitCode == 0, $"{result}\n{cluster.Log}");
        return result.Output;
    }

    private Task PublishAsync(ActorClusterClient client, int count) => client.Topics.PublishAsync(
        "t", [.. Enumerable.Range(0, count).Select(i => new NewEvent("x", $"{i % 50}", "1") { MessageId = $"{++_published}" })]);

    private async Task WriteAndReadAsync(LocalCluster cluster, ActorClusterClient client)
    {
        foreach (var node in cluster.Nodes)
        {
            using var reader = ClientOf(node);
            await PublishAsync(client, 20);
            await client.Keys.PutAsync("k/last", $"{_published}");
            Assert.Equal([_published, _published], (await reader.QueryAsync("select (select sum(n) from m), n from k")).Rows[0]);
        }
    }

    private async Task RebuildUnderLoadAsync(LocalCluster cluster, ActorClusterClient client)
    {
        await Eventually.HoldsAsync("all nodes are well", async () =>
            (await client.ReadModels.GetAsync("m")).ReadModels.Count(model => model.State is "running" or "standby") == 3);
        var rebuild = RunAsync(cluster, "readmodel", "rebuild", "m");
        while (!rebuild.IsCompleted)
        {
            await WriteAndReadAsync(cluster, client);
        }

        await rebuild;
        await WriteAndReadAsync(cluster, client);
        Assert.Equal(2L, (await client.QueryAsync("select build from _projections where name = 'm'")).Rows[0][0]);
    }

    /// <summary>A lock on the table holds the writer after it has moved its position, and before it has written its rows.</summary>
    private async Task<RunningNode> StrikeWithinBatchAsync(
        LocalCluster cluster, ActorClusterClient client, string database, Func<RunningNode, Task> strike)
    {
        await using var connection = new NpgsqlConnection(database);
        await connection.OpenAsync();
        await using var hold = new NpgsqlCommand("BEGIN; LOCK actorcluster.m IN SHARE MODE", connection);
        await hold.ExecuteNonQueryAsync();
        await PublishAsync(client, 100);
        var name = await Eventually.GetAsync("the writer waits", () => Task.FromResult(
            PostgresServer.Query(database, "SELECT application_name FROM pg_stat_activity WHERE wait_event = 'relation'")));
        var writer = cluster.Nodes.Single(node => name.Equals($"actorcluster {node.Name}"));
        await strike(writer);
        return writer;
    }
}
