using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Queries;
using ActorCluster.ReadModels.Stores;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Projections in C# with habits from other code harm neither the node nor other tables.</summary>
[Collection(PostgresCollection.Name)]
public sealed class CarelessClassTests(PostgresServer server)
{
    private const string Numbers = "CREATE TABLE IF NOT EXISTS numbers (n BIGINT)";
    private const string All = "select n from numbers";

    [Theory, BothDatabases]
    public async Task A_class_cannot_drop_the_table_of_another_read_model(string database)
    {
        using var bench = server.Bench(database);
        bench.Publish("x", "1");
        var node = bench.Start(Model("m"), Model("rude", $"DROP TABLE IF EXISTS Numbers; {Numbers}"));

        await node.StepUntilAsync(() => node.Parts.Progress.Models[1].Word == "failed");

        Assert.Contains("drops numbers", node.Parts.Progress.Models[1].Problem!.Text);
        Assert.Equal("1", await node.RowsAsync(All));
    }

    [FactNeeding("postgres")]
    public async Task A_class_cannot_drop_a_table_of_the_application_in_the_schema_public()
    {
        using var bench = server.Bench();
        var name = $"orders_{Guid.NewGuid():N}";
        var node = bench.Start(Model("m", $"DROP TABLE IF EXISTS {name}; CREATE TABLE {name} (n BIGINT)"));
        node.Execute($"CREATE TABLE public.{name} AS SELECT 7 AS n");

        await node.StepUntilAsync(() => node.State.Word is "failed" or "running");

        Assert.Equal(7, node.Parts.Store.Use(database => database.Ask($"SELECT n FROM public.{name}")));
        Assert.Contains($"drops {name}", node.State.Problem!.Text);
    }

    [FactNeeding("postgres")]
    public async Task A_class_is_not_blamed_for_a_table_that_another_session_drops_meanwhile()
    {
        using var bench = server.Bench();
        var (other, table) = (bench.Start(Model("other")), $"public.orders_{Guid.NewGuid():N}");
        other.Execute($"CREATE TABLE {table} (n BIGINT)");
        var node = bench.Start(new ProjectionClass(new("m", "t"), work => work(new Overtaken(() => other.Execute($"DROP TABLE {table}")))));

        await node.StepUntilAsync(() => node.State.Word is "failed" or "running", Lane.Live);

        Assert.Null(node.State.Problem?.Text);
    }

    [FactNeeding("postgres")]
    public async Task A_renamed_class_does_not_add_all_events_to_its_old_table_again()
    {
        using var bench = server.Bench();
        bench.Publish("x", "1");
        using (var first = bench.Start(Model("old")))
        {
            await first.SettleAsync();
        }

        var node = bench.Start(Model("m"));
        await node.StepUntilAsync(() => node.State.Word is "failed" or "running");

        Assert.Equal("1", await node.RowsAsync(All));
        Assert.Contains("is one of read model old", node.State.Problem!.Text);
    }

    [Theory, BothDatabases]
    public async Task An_async_void_method_is_waited_for_and_its_exception_stops_only_the_read_model(string database)
    {
        using var bench = server.Bench(database);
        bench.Publish("x", "1", "2", "-1", "3");
        var node = bench.Start(new ProjectionClass(new("m", "t"), work => work(new Awaiting())));

        await node.StepUntilAsync(() => node.State.Word == "failed");
        Assert.Contains("offset 3", node.State.Problem!.Text);
        await node.MoveAsync(ModelMove.Skip);

        Assert.Equal("1; 2; 3", await node.SettledAsync(All));
    }

    [Theory, BothDatabases]
    public async Task A_rebuild_that_runs_takes_an_event_that_is_skipped_for_the_old_tables(string database)
    {
        using var bench = server.Bench(database);
        using (var first = bench.Start(Model("m")))
        {
            await first.SettleAsync();
        }

        bench.Publish("x", "-1", "2");
        var mended = new ProjectionClass(new("m", "t") { Version = 2 }, work => work(new Listing(Numbers, least: -1)));
        var node = bench.Start([.. ProjectionClass.Newest([Model("m"), mended])]);
        await node.StepUntilAsync(() => node.State.Live.Problem is not null, Lane.Live);
        await node.MoveAsync(ModelMove.Skip);
        await node.StepUntilAsync(() => node.State.Live.Record!.At.Position == 2, Lane.Live);

        Assert.Equal("-1; 2", await node.SettledAsync(All));
    }

    [Fact]
    public async Task A_constructor_that_throws_offers_no_event_for_skipping()
    {
        using var bench = server.Bench("sqlite");
        var isDown = false;
        var node = bench.Start(
            new ProjectionClass(new("m", "t"), work => work(isDown ? throw new IOException("down") : new Listing(Numbers))));
        await node.SettleAsync();
        isDown = true;
        bench.Publish("x", "1");
        await node.StepUntilAsync(() => node.State.Word == "failed");

        Assert.Contains("stands still", await node.WhyUnavailableAsync(All));
        Assert.Contains("does not stand still at an event", await node.MoveAsync(ModelMove.Skip));
        isDown = false;
        Assert.Equal("1", await node.SettledAsync(All));
    }

    [Fact]
    public async Task A_disposal_that_fails_too_does_not_move_the_blame_to_another_event()
    {
        using var bench = server.Bench("sqlite");
        bench.Publish("x", "1", "2", "-1");
        var node = bench.Start(new ProjectionClass(new("m", "t"), work =>
        {
            if (Record.Exception(() => work(new Listing(Numbers))) is not null)
            {
                throw new IOException("cannot close a faulted channel");
            }
        }));

        await node.StepUntilAsync(() => node.State.Word == "failed");

        Assert.Matches("offset 3.*too small", node.State.Problem!.Text);
    }

    [Fact]
    public async Task A_constructor_that_blocks_is_named_and_other_read_models_go_on()
    {
        using var bench = server.Bench("sqlite");
        var (entered, mayEnd) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        var slow = new ProjectionClass(new("slow", "other"), work =>
        {
            entered.SetResult();
            mayEnd.Task.Wait();
            work(new Listing("CREATE TABLE late (n)"));
        })
        {
            Progress = new(blockedAfter: TimeSpan.Zero),
        };
        var node = bench.Start(Model("m"), slow);
        Assert.Empty(slow.Warnings());
        var stepping = Task.Run(() => node.Lanes[2].StepAsync(looks: true));
        try
        {
            await entered.Task;
            Assert.Contains("read model slow", Assert.Single(slow.Warnings()));
            bench.Publish("x", "1");
            await Task.Run(() => node.Lanes[0].StepAsync(looks: true)).WaitAsync(LocalCluster.Patience);

            Assert.Equal("1", await node.RowsAsync(All));
            Assert.Contains("read model slow has no table yet", await node.WhyUnavailableAsync("select n from late"));
        }
        finally
        {
            mayEnd.SetResult();
            await stepping;
        }

        Assert.Equal("", await node.RowsAsync("select n from late"));
        await Assert.ThrowsAsync<QueryRefusedException>(() => node.QueryAsync("select n from misspelled"));
    }

    private static ProjectionClass Model(string name, string create = Numbers) => new(new(name, "t"), work => work(new Listing(create)));

    private class Listing(string create, int least = 0) : Projection<long>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute(create);

        protected override void Apply(ProjectedEvent<long> next, ProjectionTables tables) => tables.Execute(
            "INSERT INTO numbers VALUES ($0)", next.Data >= least ? next.Data : throw new InvalidOperationException("too small"));
    }

    private sealed class Overtaken(Action meanwhile) : Listing(Numbers)
    {
        protected override void Create(ProjectionTables tables)
        {
            meanwhile();
            base.Create(tables);
        }
    }

    private sealed class Awaiting() : Listing(Numbers)
    {
        protected override async void Create(ProjectionTables tables)
        {
            await Task.Yield();
            base.Create(tables);
        }

        protected override async void Apply(ProjectedEvent<long> next, ProjectionTables tables)
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            base.Apply(next, tables);
        }
    }
}
