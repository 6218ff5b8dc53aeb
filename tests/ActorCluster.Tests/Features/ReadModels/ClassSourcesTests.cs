using ActorCluster.Core.Sagas;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Queries;
using ActorCluster.ReadModels.Stores;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Projections in C# on each source and database.</summary>
[Collection(PostgresCollection.Name)]
public sealed class ClassSourcesTests(PostgresServer server)
{
    private const string Total = "select total from shown";

    [Theory, BothDatabases]
    public async Task A_class_takes_back_old_versions_of_keys_and_an_operator_skips_what_it_cannot_take(string database)
    {
        using var bench = server.Bench(database);
        var node = bench.Start(Model(new("m", ProjectionSource.Keys, "k/")));
        bench.Put("k/a", "1");
        bench.Put("k/a", "2");
        bench.Put("k/b", "10");
        bench.Put("k/c", "'unfit'");
        bench.Delete("k/b");
        Assert.Equal("2", await node.SettledAsync(Total));
        Assert.Contains("does not stand still", await node.MoveAsync(ModelMove.Skip));
        Array.ForEach(["100", "-1", "-2", "300"], value => bench.Put("k/c", value));
        foreach (var poison in new[] { -1, -2 })
        {
            await node.StepUntilAsync(() => node.State.Problem?.Text.EndsWith($"no {poison}", StringComparison.Ordinal) == true);
            Assert.Contains("cannot take the change of 'k/c'", await node.WhyUnavailableAsync(Total));
            Assert.Equal(102L, (await node.QueryAsync(Total, Consistency.Local)).Rows[0][0]);
            Assert.Null(await node.MoveAsync(ModelMove.Skip));
        }

        Assert.Equal(("302", 3), (await node.SettledAsync(Total), node.State.Live.Record!.Skipped.Count));
    }

    [Theory, BothDatabases]
    public async Task An_earlier_version_keeps_its_tables_fresh_until_those_of_the_next_are_built(string database)
    {
        using var bench = server.Bench(database);
        bench.Publish("x", "1");
        using (var first = bench.Start(Model(new("m", "t"))))
        {
            await first.SettleAsync();
        }

        bench.Publish("x", "2");
        var node = bench.Start([.. ProjectionClass.Newest([Model(new("m", "t")), Model(new("m", "t") { Version = 10 })])]);
        await node.StepUntilAsync(() => node.State.Live.IsProjecting, Lane.Live);
        Assert.Equal(("3", "30"), (await node.RowsAsync(Total), await node.SettledAsync(Total)));
    }

    [Fact]
    public async Task A_swap_keeps_triggers_sequences_and_full_text_and_a_rebuild_reads_other_tables()
    {
        const string More = """
            CREATE TABLE parent (id INTEGER PRIMARY KEY AUTOINCREMENT, twice AS (id * 2));
            CREATE TABLE child (id REFERENCES parent PRIMARY KEY) WITHOUT ROWID;
            CREATE VIRTUAL TABLE words USING fts5(body);
            CREATE TRIGGER adopt AFTER INSERT ON parent BEGIN INSERT INTO child VALUES (new.id); END
            """;
        using var bench = server.Bench("sqlite");
        var node = bench.Start(Model(new("m", "t"), More, "INSERT INTO parent DEFAULT VALUES; INSERT INTO words SELECT * FROM by_hand"));
        node.Execute("CREATE TABLE by_hand AS SELECT 'green tea'");
        bench.Publish("x", "1");
        await node.SettleAsync();
        await node.MoveAsync(ModelMove.Rebuild);
        await node.SettleAsync();
        bench.Publish("x", "2");
        Assert.Equal("2; 4", await node.SettledAsync("select twice from parent join child using (id)"));
        Assert.Equal("2", await node.RowsAsync("select count(*) from words where words match 'tea'"));
    }

    [TheoryNeeding("postgres")]
    [InlineData("COMMIT")]
    [InlineData("ROLLBACK")]
    public async Task A_class_cannot_end_the_transaction_in_PostgreSQL(string sql)
    {
        using var bench = server.Bench();
        bench.Publish("x", "1", "2");
        var node = bench.Start(Model(new("m", "t"), apply: sql));
        await node.StepUntilAsync(() => node.State.Word == "failed");
        Assert.Equal([0L, 0L], (await node.QueryAsync("select total, position from sums, _projections", Consistency.Local)).Rows[0]);
    }

    [Theory, BothDatabases]
    public async Task Events_count_once_if_the_class_throws_when_it_is_disposed(string database)
    {
        using var bench = server.Bench(database);
        var failures = new Queue<Exception>();
        var node = bench.Start(new ProjectionClass(new("m", "t"), work =>
        {
            work(new Sums(1, "", "SELECT 1"));
            if (failures.TryDequeue(out var failure))
            {
                throw failure;
            }
        }));
        bench.Publish("x", "-1", "1", "2");
        await node.StepUntilAsync(() => node.State.Word == "failed");
        failures.Enqueue(new IOException("cannot close"));
        await node.MoveAsync(ModelMove.Skip);
        Assert.Equal(("3", 0), (await node.SettledAsync(Total), failures.Count));
    }

    [Fact]
    public async Task A_rebuild_of_a_class_needs_force_once_there_were_sagas()
    {
        using var bench = server.Bench("sqlite");
        var node = bench.Start(Model(new("m", ProjectionSource.Sagas, "order")));
        await node.SettleAsync();
        Assert.Null(await node.MoveAsync(ModelMove.Rebuild));
        bench.StartSaga("a", "order", "{}");
        bench.CompleteSaga("a");
        await node.SettleAsync();
        bench.Apply(new DeleteSaga("a"));
        bench.State = bench.Snapshot();
        Assert.Contains("deleted sagas", await node.MoveAsync(ModelMove.Rebuild));
        Assert.Null(await node.MoveAsync(ModelMove.RebuildFromRest));
    }

    [Fact]
    public async Task Another_version_reads_other_tables_while_it_makes_its_own()
    {
        const string Copy = """
            DROP TABLE IF EXISTS copied; CREATE TABLE copied AS SELECT * FROM by_hand; CREATE VIEW beside AS SELECT * FROM by_hand
            """;
        using var bench = server.Bench("sqlite");
        using (var first = bench.Start(Model(new("m", "t"), Copy)))
        {
            first.Execute("CREATE TABLE by_hand AS SELECT 'tea' AS item");
            await first.SettleAsync();
        }

        bench.Publish("x", "1");
        var node = bench.Start(Model(new("m", "t") { Version = 2 }, Copy));
        Assert.Equal("2 tea tea", await node.SettledAsync("select * from shown, copied, beside"));
    }

    [Theory, BothDatabases]
    public async Task A_deferred_constraint_blames_the_transaction_of_keys_that_breaks_it(string database)
    {
        const string Allowed = """
            CREATE TABLE allowed (total BIGINT PRIMARY KEY); INSERT INTO allowed VALUES (4);
            CREATE TABLE checked (total BIGINT REFERENCES allowed DEFERRABLE INITIALLY DEFERRED); INSERT INTO checked VALUES (4)
            """;
        using var bench = server.Bench(database);
        bench.PutTogether("1", "a", "b", "c", "d");
        bench.PutTogether("1", "e", "f");
        var node = bench.Start(Model(new("m", ProjectionSource.Keys, ""), Allowed, "UPDATE checked SET total = (SELECT total FROM sums)"));
        await node.StepUntilAsync(() => node.State.Word == "failed");
        Assert.Contains("the transaction of 2 keys at revision 3", await node.WhyUnavailableAsync(Total));
        await node.MoveAsync(ModelMove.Skip);
        Assert.Equal(("4", 2), (await node.SettledAsync(Total), node.State.Live.Record!.Skipped.Count));
    }

    [Fact]
    public async Task A_decimal_parameter_finds_the_decimal_that_a_class_has_stored()
    {
        const decimal Price = 1234567890.123456789012m;
        using var bench = server.Bench("sqlite");
        var node = bench.Start(Model(new("m", "t"), "CREATE TABLE prices (price TEXT)"));
        await node.SettleAsync();
        node.Parts.Store.Use(database => database.Execute("INSERT INTO prices VALUES ($0)", Price));
        Dictionary<string, object?> values = new() { ["price"] = Price, ["json"] = new ExactNumber(1.5m) };
        Assert.Single((await node.QueryAsync("select * from prices where price = $price and $json < 2", values: values)).Rows);
        Assert.Single((await node.QueryAsync("select 1 where $price < 1e10", values: values)).Rows);
    }

    private static ProjectionClass Model(ProjectionAttribute declared, string create = "", string apply = "SELECT 1") =>
        new(declared, work => work(new Sums(declared.Version, create, apply)));

    private sealed class Sums(int factor, string create, string apply) : Projection<long>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute(
            $"CREATE TABLE sums (total BIGINT); INSERT INTO sums VALUES (0); CREATE VIEW shown AS SELECT * FROM sums; {create}");

        protected override void Apply(ProjectedEvent<long> next, ProjectionTables tables)
        {
            tables.Execute("UPDATE sums SET total = total + $0 WHERE '$0' = $1", next.Data * factor, "$0");
            using var command = tables.DbConnection.CreateCommand();
            command.CommandText = next.Data < 0 ? throw new InvalidOperationException($"no {next.Data}") : apply;
            command.ExecuteNonQuery();
        }

        protected override void Retract(ProjectedEvent<long> previous, ProjectionTables tables) =>
            tables.Execute("UPDATE sums SET total = total - $0", previous.Data * factor);
    }
}
