using ActorCluster.Core.Events;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Stores;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Changed declarations, rebuilds, pauses, and sources that have lost their past.</summary>
[Collection(PostgresCollection.Name)]
public sealed class RebuildTests(PostgresServer server)
{
    private const string Plain = """m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }""";
    private const string Counting = $"{Plain}, m.columns.n.count = on, m.indexes = n";
    private const string All = "select * from m";

    [Theory, BothDatabases]
    public async Task The_old_table_stays_fresh_until_the_new_one_replaces_it_also_across_a_restart(string database)
    {
        using var bench = server.Bench(database);
        bench.Publish("x", Enumerable.Repeat("1", 5001));
        using (var first = bench.Start(Plain))
        {
            await first.SettleAsync();
        }

        using (var second = bench.Start(Counting))
        {
            bench.Publish("x", "2");
            await second.StepUntilAsync(() => second.State.Live.IsProjecting, Lane.Live);
            await second.Lanes[1].StepAsync(looks: true);
            Assert.Equal(
                ("rebuilding", 5000, "1; 2"), (second.State.Word, second.State.Next.Record!.At.Position, await second.RowsAsync(All)));
            Assert.Contains("is still being built", await second.WhyUnavailableAsync("select n from m"));
        }

        // A build that began again would find nothing of these.
        bench.Apply(new ConfigureTopic("t", new TopicOptions { MaxEvents = 2 }));
        Assert.Equal("1 5001; 2 1", await bench.Start(Counting).SettledAsync(All));
        Assert.Empty(Directory.GetFiles(Path.GetDirectoryName(bench.File)!, "*.next*"));
    }

    [Fact]
    public async Task A_file_of_the_first_release_goes_on_without_a_rebuild()
    {
        using var bench = server.Bench("sqlite");
        using (var file = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = bench.File, Pooling = false }.ToString()))
        {
            file.Open();
            using var command = file.CreateCommand();
            command.CommandText = $"""
                CREATE TABLE _projections (
                    name TEXT PRIMARY KEY, declaration TEXT NOT NULL, topic TEXT NOT NULL, position INTEGER NOT NULL);
                CREATE TABLE "m" ("id" TEXT NOT NULL PRIMARY KEY);
                INSERT INTO _projections VALUES ('m', '{Digest.Of("1 t m id\nid $ TEXT")}', 't', 1);
                INSERT INTO m VALUES ('kept');
                """;
            command.ExecuteNonQuery();
        }

        bench.Publish("x", "1", "2");
        Assert.Equal("2; kept", await bench.Start(Plain).SettledAsync(All));
        Assert.Equal(Digest.Of("class 1 t "), Declaration.Of(new ProjectionClass(new("m", "t"), _ => { })).Hash);
    }

    [Theory, BothDatabases]
    public async Task A_rebuild_takes_an_empty_topic_and_needs_force_once_events_are_removed(string database)
    {
        using var bench = server.Bench(database);
        var node = bench.Start(Counting);
        await node.SettleAsync();
        Assert.Null(await node.MoveAsync(ModelMove.Rebuild));
        Assert.Equal("", await node.SettledAsync(All));
        bench.Publish("x", Enumerable.Repeat("1", 200));
        Assert.Null(await node.MoveAsync(ModelMove.Rebuild));
        Assert.Equal("1 200", await node.SettledAsync(All));
        bench.Apply(new DeleteTopic("t"));
        bench.Publish("x", "2");
        Assert.Contains("the events through offset 200 are removed", await node.MoveAsync(ModelMove.Rebuild));
        Assert.Equal("1 200; 2 1", await node.SettledAsync(All));
        Assert.Null(await node.MoveAsync(ModelMove.RebuildFromRest));
        Assert.Equal("2 1 0", await node.SettledAsync("select id, n, (select count(*) from _skipped) as skipped from m"));
    }

    [Theory, BothDatabases]
    public async Task A_pause_outlasts_a_restart_and_only_a_local_query_takes_old_rows(string database)
    {
        using var bench = server.Bench(database);
        bench.Publish("x", "1");
        using (var first = bench.Start(Plain))
        {
            await first.SettleAsync();
            await first.MoveAsync(ModelMove.Pause);
            Assert.Equal("1", await first.RowsAsync(All));
            bench.Publish("x", "2", "3");
            await first.Lanes[0].StepAsync(looks: false);
        }

        var node = bench.Start(Plain);
        await node.StepUntilAsync(() => node.State.Word == "paused");
        Assert.StartsWith("read model m is paused at offset 1", await node.WhyUnavailableAsync(All));
        Assert.True(await node.QueryAsync(All, Consistency.Local) is { Rows: [["1"]], Stale: ["m"] });
        bench.Apply(new ConfigureTopic("t", new TopicOptions { MaxEvents = 1 }));
        await node.MoveAsync(ModelMove.Resume);
        Assert.Equal(("1; 3", 1), (await node.SettledAsync(All), node.State.Live.Record!.Skipped.Count));
    }

    [Theory, BothDatabases]
    public async Task Tables_from_before_a_restore_answer_no_query(string database)
    {
        foreach (var later in new[] { 1, 5 })
        {
            using var bench = server.Bench(database);
            var backup = bench.Snapshot();
            bench.Publish("x", "'lost'", "'lost'");
            using (var first = bench.Start(Counting))
            {
                await first.SettleAsync();
            }

            bench.State = backup;
            bench.Publish("x", Enumerable.Repeat("'new'", later));
            var node = bench.Start(Counting);
            if (database != "sqlite")
            {
                await node.StepUntilAsync(() => node.State.Word == "failed");
                Assert.Contains("before a restore", await node.WhyUnavailableAsync(All));
                await node.MoveAsync(ModelMove.Rebuild);
            }

            Assert.Equal($"new {later}", await node.SettledAsync(All));
        }
    }

    [FactNeeding("postgres")]
    public async Task Another_cluster_leaves_the_tables_alone()
    {
        using var bench = server.Bench();
        bench.Publish("x", "1");
        var owner = bench.Start(Plain);
        await owner.SettleAsync();
        bench.ClusterId = 2;
        var other = bench.Start(Counting);
        await other.StepUntilAsync(() => other.State.Word == "failed");
        Assert.Contains("another cluster", await other.WhyUnavailableAsync(All));
        Assert.Contains("another cluster", await other.MoveAsync(ModelMove.Pause));
        Assert.Equal("1", await owner.SettledAsync(All));
    }

    [FactNeeding("postgres")]
    public async Task In_a_rolling_change_the_newest_declaration_wins_and_holds_until_no_member_has_it()
    {
        using var bench = server.Bench();
        bench.Publish("x", "1");
        var (old, changed) = (bench.Start(Plain), bench.Start(Counting));
        await old.SettleAsync();
        old.Execute("GRANT SELECT ON m TO pg_monitor");
        Assert.Equal("1 1", await changed.SettledAsync(All));
        changed.Dispose();
        bench.Publish("x", "1");
        await old.Lanes[0].StepAsync(looks: false);
        old.Dispose();
        old = bench.Start(Plain);
        Assert.Equal("1 2", await old.SettledAsync(All));
        Assert.Equal(true, old.Parts.Store.Use(database => database.Ask("SELECT has_table_privilege('pg_monitor', 'm', 'SELECT')")));

        // A member that does not answer may still have the newer declaration.
        await new ReadModelControls(old.Parts with { Peers = FakePeers.Silent("n2") }).TakeBackAsync();
        Assert.Equal("1 2", await old.SettledAsync(All));
        await new ReadModelControls(old.Parts).TakeBackAsync();
        Assert.Equal("1", await old.SettledAsync(All));
    }

    [FactNeeding("postgres")]
    public async Task A_rebuild_does_not_take_row_security_away()
    {
        using var bench = server.Bench();
        bench.Publish("x", "1");
        var node = bench.Start(Plain);
        await node.SettleAsync();
        node.Execute("ALTER TABLE m ENABLE ROW LEVEL SECURITY");
        await node.MoveAsync(ModelMove.Rebuild);
        await node.StepUntilAsync(() => node.State.Next.Problem is not null);
        Assert.Contains("row-level security", node.State.Next.Problem!.ToString());
    }

    [FactNeeding("postgres")]
    public async Task A_table_that_is_in_the_way_of_a_read_model_does_not_answer_for_it()
    {
        using var bench = server.Bench();
        var node = bench.Start(Plain);
        node.Execute("CREATE TABLE m (id text PRIMARY KEY)");
        await node.StepUntilAsync(() => node.State.Word == "failed");

        Assert.Contains("read model m has not made", await node.WhyUnavailableAsync("select * from m"));
    }

    [FactNeeding("postgres"), Long]
    public async Task A_query_that_waits_for_a_lock_may_be_repeated_and_the_writer_names_the_lock()
    {
        using var bench = server.Bench();
        var node = bench.Start(Plain);
        await node.SettleAsync();
        await using var other = new Npgsql.NpgsqlConnection(server.OfModels());
        await other.OpenAsync();
        await new Npgsql.NpgsqlCommand($"BEGIN; LOCK TABLE {bench.Schema}.m", other).ExecuteNonQueryAsync();
        node.QueryTimeout = TimeSpan.FromSeconds(4);
        bench.Publish("x", "1");

        Assert.Contains("has locked", await node.WhyUnavailableAsync("select * from m"));
        await node.StepUntilAsync(() => node.State.Word == "failed");
        Assert.Contains("has locked", node.State.Problem!.Text);
    }

    [FactNeeding("postgres")]
    public async Task A_dropped_table_is_not_mistaken_for_a_public_one_of_its_name()
    {
        using var bench = server.Bench();
        var node = bench.Start(Plain.Replace("table = m", "table = twin", StringComparison.Ordinal));
        await node.SettleAsync();
        node.Execute("CREATE TABLE public.twin (id text PRIMARY KEY); DROP TABLE twin");
        bench.Publish("x", "1");
        await node.StepUntilAsync(() => node.State.Word == "failed");
        Assert.Equal(0L, PostgresServer.Query(server.OfModels(), "SELECT count(*) FROM public.twin"));
    }

    [FactNeeding("postgres")]
    public async Task Tables_that_are_set_back_under_their_writer_catch_up_without_a_new_event()
    {
        using var bench = server.Bench();
        bench.Publish("x", "1");
        var node = bench.Start(Plain);
        await node.SettleAsync();
        node.Execute("CREATE TABLE dumped AS TABLE _projections");
        bench.Publish("x", "2");
        await node.SettleAsync();
        node.Execute("DELETE FROM m WHERE id = '2'; DELETE FROM _projections; INSERT INTO _projections TABLE dumped");
        await node.StepUntilAsync(() => node.Parts.Store.Use(database => database.Ask("SELECT count(*) FROM m")) is 2L);
        Assert.Equal("1; 2", await node.SettledAsync(All));
    }

    [FactNeeding("postgres")]
    public async Task A_query_passes_over_a_connection_that_the_server_has_closed()
    {
        using var bench = server.Bench();
        bench.Publish("x", "1");
        var node = bench.Start(Plain);
        Assert.Equal("1", await node.SettledAsync(All));
        PostgresServer.Execute(server.OfModels(), """
            SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = current_database() AND query = 'ROLLBACK'
            """);
        Assert.Equal("1", await node.RowsAsync(All));
    }

    [FactNeeding("postgres")]
    public async Task An_event_that_PostgreSQL_refuses_is_found_and_can_be_skipped()
    {
        using var bench = server.Bench();
        var node = bench.Start(Plain);
        await node.SettleAsync();
        node.Execute("ALTER TABLE m ADD CHECK (id <> '4')");
        bench.Publish("x", "1", "2", "3", "4", "5");
        await node.StepUntilAsync(() => node.State.Word == "failed");
        Assert.Contains("the event at offset 4", await node.WhyUnavailableAsync(All));
        await node.MoveAsync(ModelMove.Skip);
        Assert.Equal("1; 2; 3; 5", await node.SettledAsync(All));
    }

    [FactNeeding("postgres")]
    public async Task Tables_and_views_of_users_are_never_dropped()
    {
        using var bench = server.Bench();
        var node = bench.Start(Plain);
        node.Execute("CREATE TABLE m (mine int)");
        await node.StepUntilAsync(() => node.State.Word == "failed");
        node.Execute("ALTER TABLE m RENAME mine TO still_here; DROP TABLE m");
        await node.SettleAsync();
        node.Execute("CREATE VIEW v AS SELECT * FROM m");
        await node.MoveAsync(ModelMove.Rebuild);
        bench.Publish("x", "1");
        await node.StepUntilAsync(() => node.State.Word == "failed");
        Assert.Equal("1", await node.RowsAsync("select * from v"));
    }

    [FactNeeding("postgres")]
    public async Task A_key_that_PostgreSQL_refuses_is_found_within_its_transaction()
    {
        using var bench = server.Bench();
        var node = bench.Start("""m { keys = "", table = m, key = id, columns.id { path = "@key", type = TEXT } }""");
        await node.SettleAsync();
        node.Execute("ALTER TABLE m ADD CHECK (id <> 'g')");
        bench.PutTogether("1", "a", "b", "c", "d", "e");
        bench.PutTogether("1", "f", "g", "h");
        await node.StepUntilAsync(() => node.State.Word == "failed");
        Assert.Contains("the change of 'g'", await node.WhyUnavailableAsync(All));
        Assert.Equal(5, (await node.QueryAsync(All, Consistency.Local)).Rows.Count);
        await node.MoveAsync(ModelMove.Skip);
        Assert.Equal("a; b; c; d; e; f; h", await node.SettledAsync(All));
    }

    [Theory, BothDatabases]
    public async Task Two_read_models_exchange_the_names_of_their_tables(string database)
    {
        const string Both = $$"""{{Counting}}, o { topic = t, table = o, key = id, columns.id { path = "@type", type = TEXT } }""";
        using var bench = server.Bench(database);
        bench.Publish("x", "7");
        using (var first = bench.Start(Both))
        {
            await first.SettleAsync();
        }

        Assert.Equal("x 7 1", await bench.Start($"{Both}, m.table = o, o.table = m").SettledAsync("select * from m, o"));
    }
}
