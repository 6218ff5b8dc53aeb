using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Hocon;
using Akka.Configuration;
using Xunit;

namespace ActorCluster.Tests.Replication;

/// <summary>Three nodes whose logs are in PostgreSQL, each in a table of its own.</summary>
[Collection(PostgresCollection.Name)]
public sealed class PostgresJournalSpec(PostgresServer server)
{
    [FactNeeding("postgres")]
    public async Task A_log_in_PostgreSQL_survives_its_nodes()
    {
        var database = server.NewDatabase();
        await using var cluster = await LocalCluster.StartAsync($"journal {{ database = postgresql, connection-string = \"{database}\" }}");
        await cluster.Nodes[0].Topics.PublishAsync("t", [new NewEvent("type", "key", Encoding.UTF8.GetBytes("before"))]);
        var names = cluster.Nodes.Select(node => node.Name).ToArray();
        foreach (var node in cluster.Nodes)
        {
            await cluster.KillAsync(node);
        }

        await cluster.StartNodesAsync(names);
        var answer = await cluster.Nodes[1].Topics.PublishAsync("t", [new NewEvent("type", "key", Encoding.UTF8.GetBytes("after"))]);

        Assert.Equal(2, answer.Results[0].Published.LastOffset);
        Assert.Equal("journal_n1 journal_n2 journal_n3", PostgresServer.Query(database,
            "SELECT string_agg(table_name, ' ' ORDER BY table_name) FROM information_schema.tables WHERE table_name LIKE 'journal%'"));
        Assert.All(cluster.Nodes, node => Assert.Equal(0, node.JournalBytes));
    }

    [FactNeeding("postgres")]
    public async Task A_restore_is_not_passed_over_for_the_old_log()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-");
        var config = ConfigurationFactory.ParseString($$"""
            actorcluster {
              data-directory = {{HoconWriter.Quote(folder.FullName)}}
              members.n1 { client = "127.0.0.1:1", http = "127.0.0.1:2", remoting = "127.0.0.1:{{LocalCluster.FreePorts(1)[0]}}" }
              journal { database = postgresql, connection-string = "{{server.NewDatabase()}}" }
            }
            akka.loggers = []
            akka.stdout-loglevel = OFF
            """);
        Assert.Null(await FailureOfStartAsync());

        Directory.Delete(Path.Combine(folder.FullName, "n1"), recursive: true);
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "restore.backup"), "");

        Assert.Contains("table journal_n1 still has", await FailureOfStartAsync());
        folder.Delete(recursive: true);

        async Task<string?> FailureOfStartAsync()
        {
            var node = ClusterNode.Start(config, new NodeId("n1"));
            await Task.WhenAny(node.WhenServing, node.WhenTerminated).WaitAsync(LocalCluster.Patience);
            await node.StopAsync();
            return node.Failed?.What;
        }
    }

    [FactNeeding("postgres")]
    public async Task A_young_node_whose_table_was_dropped_founds_no_new_cluster()
    {
        var (database, folder) = (server.NewDatabase(), Directory.CreateTempSubdirectory("actorcluster-").FullName);
        await using var cluster = await LocalCluster.OpenAsync(
            folder, [new("n1")], $"journal {{ database = postgresql, connection-string = \"{database}\" }}");
        await cluster.Nodes[0].Topics.PublishAsync("t", [new NewEvent("type", "key", Encoding.UTF8.GetBytes("before"))]);
        await cluster.KillAsync(cluster.Nodes[0]);
        PostgresServer.Query(database, "DROP TABLE journal_n1; SELECT 'dropped'");

        var node = cluster.Start(new("n1"));

        await Task.WhenAny(node.WhenServing, node.WhenTerminated).WaitAsync(LocalCluster.Patience);
        Assert.Contains("is empty: its log is lost", node.Failed?.What);
        Assert.Contains("change it back", node.Failed?.What);
    }

    /// <summary>Names that PostgreSQL takes between quotes alone.</summary>
    [FactNeeding("postgres")]
    public async Task A_member_of_any_name_has_its_table()
    {
        var database = server.NewDatabase();
        var folder = Directory.CreateTempSubdirectory("actorcluster-");
        var config = ConfigurationFactory.ParseString($$"""
            actorcluster {
              data-directory = {{HoconWriter.Quote(folder.FullName)}}
              members.Node-1 { client = "127.0.0.1:1", http = "127.0.0.1:2", remoting = "127.0.0.1:{{PostgresServer.FreePort()}}" }
              journal { database = postgresql, connection-string = "{{database}}" }
            }
            akka.loggers = []
            akka.stdout-loglevel = OFF
            """);
        for (var start = 0; start < 2; start++)
        {
            var node = ClusterNode.Start(config, new NodeId("Node-1"));
            await node.WhenServing.WaitAsync(TimeSpan.FromSeconds(30));
            await node.StopAsync();
        }

        Assert.Equal("journal_Node-1", PostgresServer.Query(database, "SELECT table_name FROM information_schema.tables WHERE table_name LIKE 'journal%'"));
        folder.Delete(recursive: true);
    }

    /// <summary>The read models' schema is often named like the role, and then comes first in its search path.</summary>
    [FactNeeding("postgres")]
    public async Task A_new_schema_does_not_hide_the_journal_and_commits_wait_for_the_disk()
    {
        var database = server.NewDatabase();
        var name = PostgresServer.Query(database, "SELECT current_database()");
        PostgresServer.Execute(database, $"ALTER DATABASE {name} SET synchronous_commit = off");
        await using var cluster = await LocalCluster.StartAsync($"journal {{ database = postgresql, connection-string = \"{database}\" }}");
        await cluster.Nodes[0].Topics.PublishAsync("t", [new NewEvent("type", "key", "before"u8.ToArray())]);
        Assert.Equal("on", PostgresServer.Query(cluster.Nodes[0].Settings.Journal.ConnectionString, "SHOW synchronous_commit"));
        PostgresServer.Execute(database, "CREATE SCHEMA akka");
        var names = cluster.Nodes.Select(node => node.Name).ToArray();
        foreach (var node in cluster.Nodes)
        {
            await cluster.KillAsync(node);
        }

        await cluster.StartNodesAsync(names);

        Assert.Equal(0L, PostgresServer.Query(database, "SELECT count(*) FROM information_schema.tables WHERE table_schema = 'akka'"));
    }

    /// <summary>As after a failover to a standby that lacks the last commits.</summary>
    [FactNeeding("postgres")]
    public async Task A_running_node_fetches_the_confirmed_writes_that_its_journal_has_lost()
    {
        var database = server.NewDatabase();
        await using var cluster = await LocalCluster.StartAsync($"journal {{ database = postgresql, connection-string = \"{database}\" }}");
        var (struck, table) = (cluster.Nodes[0], cluster.Nodes[0].Settings.Journal.Table);
        var kept = PostgresServer.Query(database, $"SELECT max(ordering) FROM {table}");
        await Eventually.HoldsAsync("two writes are on its disk", async () =>
        {
            await struck.Topics.PublishAsync("t", [new NewEvent("type", "key", "lost"u8.ToArray())]);
            return PostgresServer.Query(database, $"SELECT count(*) > 1 FROM {table} WHERE ordering > {kept}") is true;
        });

        PostgresServer.Execute(
            database, $"ALTER TABLE {table} ADD CONSTRAINT down CHECK (false) NOT VALID; DELETE FROM {table} WHERE ordering > {kept}");
        _ = cluster.Nodes[1].Topics.PublishAsync("t", [new NewEvent("type", "key", "next"u8.ToArray())]);

        await Eventually.HoldsAsync("a write fails", () => struck.Replica.Status().Warnings.Any(text => text.Contains("the journal")));
        PostgresServer.Execute(database, $"ALTER TABLE {table} DROP CONSTRAINT down");

        var hasLost = $"SELECT count(*) > 0 FROM {table} WHERE position('lost' IN message) > 0";
        await Eventually.HoldsAsync("it has the writes again", () => PostgresServer.Query(database, hasLost) is true);
        await struck.Replica.Log.WaitUntilServingAsync().WaitAsync(LocalCluster.Patience);
    }
}
