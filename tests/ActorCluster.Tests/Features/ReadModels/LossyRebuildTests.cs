using ActorCluster.Core.Events;
using ActorCluster.Core.Sagas;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Queries;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Changed read models whose source has lost a part of what the old tables hold.</summary>
[Collection(PostgresCollection.Name)]
public sealed class LossyRebuildTests(PostgresServer server)
{
    private const string Plain = """m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }""";
    private const string Counting = $"{Plain}, m.columns.n.count = on, m.indexes = n";
    private const string Both = $$"""{{Plain}}, o { topic = other, table = o, key = id, columns.id { path = "$", type = TEXT } }""";
    private const string All = "select * from m";
    private const string Advice = "readmodel rebuild m --force";

    [Theory, BothDatabases]
    public async Task The_old_tables_go_on_until_the_rebuild_is_forced(string database)
    {
        using var bench = await AfterRetentionAsync(database, ModelBench.Declare(Plain));
        using (var node = await HeldAsync(bench.Start(Counting)))
        {
            bench.Publish("x", "3");
            await node.StepUntilAsync(() => node.State.Live.Record!.At.Position == 3);
            Assert.Equal("1; 2; 3", await node.RowsAsync(All));
            Assert.Contains(Advice, (await Assert.ThrowsAsync<QueryRefusedException>(() => node.QueryAsync("select n from m"))).Message);
            Assert.Null(await node.MoveAsync(ModelMove.RebuildFromRest));
        }

        using (var restarted = bench.Start(Counting))
        {
            Assert.Equal("3 1", await restarted.SettledAsync(All));
        }

        await HeldAsync(bench.Start($"{Counting}, m.columns.more.count = on"));
    }

    [Theory, BothDatabases]
    public async Task Another_read_model_takes_the_name_of_such_a_table_only_after_its_rebuild_is_forced(string database)
    {
        using var bench = await AfterRetentionAsync(database, ModelBench.Declare(Both));
        using var node = bench.Start($"{Both}, m.table = later, o.table = m");
        var other = node.Parts.Progress.Models[1];
        await node.StepUntilAsync(() => other.Problem is not null || other.Live.Record?.Tables.Contains("m") is true);
        Assert.Contains(Advice, other.Problem?.Text);

        Assert.Null(await node.MoveAsync(ModelMove.RebuildFromRest));
        Assert.Equal("2 0", await node.SettledAsync("select id, (select count(*) from m) from later"));
    }

    [FactNeeding("postgres")]
    public async Task A_node_with_the_old_settings_holds_that_swap_too()
    {
        using var bench = await AfterRetentionAsync("postgresql", ModelBench.Declare(Both));
        using (var changed = bench.Start($"{Both}, m.table = later, o.table = m"))
        {
            await changed.StepUntilAsync(() => changed.Parts.Progress.Models[1].Problem is not null);
        }

        using var old = bench.Start(Both);
        var other = old.Parts.Progress.Models[1];
        await old.StepUntilAsync(() => other.Problem is not null || other.Live.Record?.Tables.Contains("m") is true);
        Assert.Contains(Advice, other.Problem?.Text);
    }

    [Fact]
    public async Task Tables_that_are_ahead_of_the_log_are_copied_before_they_are_dropped()
    {
        using var bench = await AfterRetentionAsync("sqlite", ModelBench.Declare(Plain));
        var shorter = bench.Snapshot();
        bench.Publish("x", "3");
        await ProjectAsync(bench, ModelBench.Declare(Plain));
        bench.State = shorter;

        Assert.Equal("2", await bench.Start(Plain).SettledAsync(All));

        var file = Assert.Single(Directory.GetFiles(Path.GetDirectoryName(bench.File)!, "*.dropped"));
        using var copy = new SqliteDatabase(file, ModelBench.Declare(Plain));
        Assert.Equal("1; 2; 3", SteppedNode.Text(copy.Read(() => copy.Rows(All))));
    }

    [Theory, BothDatabases]
    public async Task A_class_is_held_by_a_deleted_saga_of_which_its_old_tables_have_not_heard(string database)
    {
        using var bench = server.Bench(database);
        bench.StartSaga("s", "a", "1");
        bench.CompleteSaga("s");
        await ProjectAsync(bench, Class(new("m", ProjectionSource.Sagas, "a")));
        bench.Apply(new DeleteSaga("s"));

        var node = await HeldAsync(bench.Start(Class(new("m", ProjectionSource.Sagas, "a") { Version = 2 })));

        Assert.Null(await node.MoveAsync(ModelMove.RebuildFromRest));
        Assert.Equal("", await node.SettledAsync(All));
    }

    [Theory, BothDatabases]
    public async Task Another_source_replaces_such_tables_only_if_the_rebuild_is_forced(string database)
    {
        using var bench = await AfterRetentionAsync(database, ModelBench.Declare(Plain));
        using var node = await HeldAsync(bench.Start($"{Plain}, m.topic = typo"));
        Assert.Equal("1; 2", await node.RowsAsync(All));

        // The check before a removal must know of these rows too.
        var answer = await new LocalControls(node.Parts).AnswerAsync(new(0, ModelMove.None, null, false));
        Assert.Equal(database == "sqlite" ? 1 : 0, answer.LostThrough.GetValueOrDefault("m"));

        Assert.Null(await node.MoveAsync(ModelMove.RebuildFromRest));
        Assert.Equal("", await node.SettledAsync(All));
    }

    [Theory]
    [InlineData("m.indexes = id")]
    [InlineData("m.columns.n.count = on")]
    public async Task The_same_tables_under_changed_settings_are_a_copy_for_a_removal(string change)
    {
        using var bench = await AfterRetentionAsync("sqlite", ModelBench.Declare(Plain));
        bench.Publish("x", "no JSON");
        var (own, other) = (await AnswerAsync(Plain), await AnswerAsync($"{Plain}, {change}"));
        Assert.Null(RemovalGuard.Objection(new("a"), [(new("a"), own), (new("b"), other)]));

        async Task<ModelAnswer> AnswerAsync(string models)
        {
            using var node = bench.Start(models);
            await node.StepUntilAsync(() => node.State.Live.Record?.Skipped.Count == 1);
            return await new LocalControls(node.Parts).AnswerAsync(new(0, ModelMove.None, null, false));
        }
    }

    [Fact]
    public async Task A_class_says_why_it_is_behind_and_its_old_version_finds_its_rows_again()
    {
        using var bench = await AfterRetentionAsync("sqlite", Class(new("m", "t")));
        bench.Publish("x", "3");
        using (var node = await HeldAsync(bench.Start(Class(new("m", "t") { Version = 2 }))))
        {
            Assert.Contains(Advice, await node.WhyUnavailableAsync(All));
        }

        Assert.Equal("1; 2; 3", await bench.Start(Class(new("m", "t"))).SettledAsync(All));
    }

    [Fact]
    public async Task A_node_that_has_not_replayed_its_log_swaps_in_no_empty_tables()
    {
        using var bench = await AfterRetentionAsync("sqlite", ModelBench.Declare(Plain));
        var node = bench.Start(Counting);
        await node.Lanes[0].StepAsync(looks: true);
        (bench.State, bench.LeaderState) = (new(), bench.State);
        await node.Lanes[1].StepAsync(looks: true);
        await HeldAsync(node);
        Assert.Equal("1; 2", await node.RowsAsync(All));
    }

    [Fact]
    public async Task A_rebuild_that_retention_overtakes_stops()
    {
        using var bench = server.Bench("sqlite");
        bench.Publish("x", Enumerable.Repeat("1", 502));
        var node = bench.Start(Class(new("m", "t")));
        await node.SettleAsync();
        Assert.Null(await node.MoveAsync(ModelMove.Rebuild));
        await node.Lanes[1].StepAsync(looks: true);
        bench.Apply(new ConfigureTopic("t", new TopicOptions { MaxEvents = 1 }));
        await HeldAsync(node);
        Assert.Equal("502", await node.RowsAsync("select count(*) from m"));
    }

    [Theory]
    [InlineData(ProjectionSource.Keys)]
    [InlineData(ProjectionSource.Sagas)]
    public async Task A_class_is_held_only_once_keys_are_compacted_or_sagas_deleted(ProjectionSource source)
    {
        using var bench = server.Bench("sqlite");
        bench.Put("a", "1");
        bench.StartSaga("s", "a", "1");
        bench.CompleteSaga("s");
        await ProjectAsync(bench, Version(1));
        await ProjectAsync(bench, Version(2));
        bench.Delete("a");
        bench.Apply(new DeleteSaga("s"));
        await ProjectAsync(bench, Version(2));
        bench.CompactAndReload();
        var node = await HeldAsync(bench.Start(Version(3)));
        Assert.Single((await node.QueryAsync(All, Consistency.Local)).Rows);
        node.Dispose();
        Assert.Equal("", await bench.Start(Class(new("m", source, "a") { Version = 3, RebuildsWithGaps = true })).SettledAsync(All));

        ProjectionClass Version(int version) => Class(new("m", source, "a") { Version = version });
    }

    [Theory, BothDatabases]
    public async Task Other_indexes_keep_the_rows_of_removed_events(string database)
    {
        using var bench = await AfterRetentionAsync(database, ModelBench.Declare(Counting));
        var node = bench.Start($"{Counting}, m.indexes = \"n, id\"");
        await node.SettleAsync();
        bench.Publish("x", "2");
        Assert.Equal("1 1; 2 2", await node.SettledAsync(All));
        var indexes = node.Parts.Store.Use(tables => tables.Rows(tables.IsPostgres
            ? "SELECT indexdef FROM pg_indexes WHERE schemaname = current_schema() AND indexname ~ '^_index_'"
            : "SELECT replace(sql, '\"', '') FROM sqlite_master WHERE name GLOB '_index_*'"));
        Assert.EndsWith("(n, id)", (string)Assert.Single(indexes)[0]!);
    }

    [Theory, BothDatabases]
    public async Task A_filter_that_is_only_written_otherwise_keeps_the_rows_of_removed_events(string database)
    {
        var before = ModelBench.Declare($"""{Counting}, m.types = [y, x], m.columns.n.where = ["$ >= 1", "@key != 'a b'"]""");
        using var bench = await AfterRetentionAsync(database, before);
        using (var node = bench.Start($"""{Counting}, m.types = [x, y], m.columns.n.where = ["$>=1", "@key!='a b'"]"""))
        {
            bench.Publish("x", "2");
            Assert.Equal("1 1; 2 2", await node.SettledAsync(All));
            Assert.Null(node.State.Problem);
        }

        await HeldAsync(bench.Start($"""{Counting}, m.types = [x, y], m.columns.n.where = ["$>=1", "@key!='ab'"]"""));
    }

    private static ProjectionClass Class(ProjectionAttribute declaration) => new(declaration, work => work(new Offsets()));

    private static async Task<SteppedNode> HeldAsync(SteppedNode node)
    {
        await node.StepUntilAsync(() => node.State.Word is "failed" or "running");
        Assert.Contains(Advice, node.State.Problem?.Text);
        return node;
    }

    private static async Task ProjectAsync(ModelBench bench, params IReadModel[] models)
    {
        using var node = bench.Start(models);
        await node.StepUntilAsync(() => node.State.Word == "running");
        await node.SettleAsync();
    }

    private async Task<ModelBench> AfterRetentionAsync(string database, params IReadModel[] models)
    {
        var bench = server.Bench(database);
        bench.Publish("x", "1", "2");
        await ProjectAsync(bench, models);
        bench.Apply(new ConfigureTopic("t", new TopicOptions { MaxEvents = 1 }));
        return bench;
    }

    private sealed class Offsets : Projection<object>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE m (id BIGINT)");

        protected override void Apply(ProjectedEvent<object> next, ProjectionTables tables) =>
            tables.Execute("INSERT INTO m VALUES ($0)", next.Offset.Value);
    }
}
