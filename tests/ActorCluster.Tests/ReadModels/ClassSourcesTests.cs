using ActorCluster.ForeignPrograms;
using ActorCluster.ReadModels;
using ActorCluster.Tests.Replication;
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
