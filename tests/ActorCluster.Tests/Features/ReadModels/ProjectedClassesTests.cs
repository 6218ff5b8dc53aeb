using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

public sealed class ProjectedClassesTests
{
    private const string Prices = """
        actorcluster.queries.max-rows = 5
        actorcluster.read-models {
          prices {
            topic = prices, table = prices, key = id, types = TillFilled
            columns { id { path = "@key", type = TEXT }, cents { path = "$.cents", type = INTEGER } }
          }
          amounts { topic = prices, table = amounts, key = cents, columns { cents { path = "$.cents", type = INTEGER } } }
          visits { topic = visits, table = visits, key = id, columns { id { path = "@key", type = TEXT } } }
        }
        """;

    [Fact]
    public void A_projection_gets_subclasses_and_upcasts_but_no_other_class()
    {
        using var income = new ProjectionHarness(new Income());
        income.Apply(new TillFilled(1));
        income.Apply(new TillTipped(2, "ann"));
        income.Apply(new TillFilledInEuros(3));

        Assert.Throws<JsonException>(() => income.Apply(new { cents = 4 }, type: "foreign"));
        Assert.Contains("SkipOtherTypes", Assert.Throws<JsonException>(() => income.Apply(new TillEmptied(5))).Message);
        AssertRows(income, new TillFilled(1), new TillTipped(2, "ann"), new TillFilled(300));
    }

    [Fact]
    public async Task Another_class_counts_as_skipped_and_a_warning_names_the_remedy()
    {
        var log = new RecordedLog();
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            services.AddSingleton<ILoggerProvider>(log).AddActorCluster(node => node.AddProjection<Income>()));
        await host.Cluster.Topics.PublishAsync("prices", "tea", new TillEmptied(5));

        Assert.Equal(1, (await host.Cluster.QueryAsync("select * from seen")).Skipped["income"]);
        await log.WaitForAsync("nest TillFilled in Income and rebuild");
    }

    [Fact]
    public void A_projection_of_one_type_gets_the_events_that_are_upcast_to_it()
    {
        using var income = new ProjectionHarness(new OneType());
        income.Apply(new TillFilledInEuros(3), type: nameof(TillFilledInEuros));
        income.Apply(new TillEmptied(5), type: nameof(TillEmptied));
        AssertRows(income, new TillFilled(300));
    }

    [Fact]
    public void A_class_inside_the_projection_is_a_view_of_all_events()
    {
        using var all = new ProjectionHarness(new Viewing());
        all.Apply(new TillEmptied(5));
        AssertRows(all, new Viewing.View(5));
    }

    [Fact]
    public void An_unknown_name_stops_a_projection_of_declared_events_and_a_tombstone_is_reported()
    {
        using var counted = new ProjectionHarness(new Declared());
        counted.Apply(new TillCounted(1));

        Assert.Throws<InvalidOperationException>(() => counted.Apply(new TillEmptied(5)));
        Assert.Contains("override ApplyTombstone", Assert.Throws<JsonException>(() => counted.Apply((Bytes)"null", "k")).Message);
        AssertRows(counted, new TillCounted(1));
    }

    [Fact]
    public async Task A_tombstone_of_a_compacted_topic_deletes_its_row_or_counts_as_skipped()
    {
        await using var host = await StartAsync();
        var cluster = host.Cluster;
        await cluster.Topics.ConfigureAsync("prices", new() { Compact = true, MinCompactionLagMs = 3_600_000 });
        await cluster.Topics.PublishAsync("prices", [.. "tea milk egg".Split(' ').Select(key => NewEvent.For(key, new TillFilled(1)))]);
        await cluster.Topics.PublishAsync("prices", [new("", "tea", "null"), new("", "egg", default) { IsBinary = true }]);
        await cluster.Topics.PublishAsync("visits", new NewEvent("", "ann", "null"));

        Assert.Equal(["milk"], (await cluster.QueryAsync("select id from prices")).As<string>());
        Assert.Equal(["milk"], (await cluster.QueryAsync("select id from seen")).As<string>());
        Assert.Equal(2, (await cluster.QueryAsync("select * from amounts")).Skipped["amounts"]);
        Assert.Equal(["ann"], (await cluster.QueryAsync("select id from visits")).As<string>());
    }

    [Fact]
    public async Task Rows_are_not_given_if_the_limit_of_the_node_has_cut_them()
    {
        const string sql = "select id from visits";
        await using var host = await StartAsync();
        await host.Cluster.Topics.PublishAsync("visits", [.. Enumerable.Range(0, 6).Select(key => new NewEvent("", $"{key}", "{}"))]);

        var cut = await host.Cluster.QueryAsync(sql);

        AssertIncomplete(cut, "more than 5 rows");
        Assert.Equal((5, 5), (cut.AcceptIncomplete().Rows.Count, cut.AcceptIncomplete().As<string>().Count));
        Assert.Equal(5, (await host.Cluster.ReadModels.QueryAsync(sql, maxRows: 5)).As<string>().Count);
        Assert.Equal(2, (await host.Cluster.ReadModels.QueryAsync(sql, maxRows: 2)).As<string>().Count);
        Assert.Equal(5, (await host.Cluster.QueryAsync($"{sql} limit 5")).As<string>().Count);
    }

    [Fact]
    public async Task Rows_are_not_given_if_their_read_model_has_skipped_an_event()
    {
        const string sql = "select cents from prices";
        await using var host = await StartAsync();
        await host.Cluster.Topics.PublishAsync("prices", "tea", new TillFilled(1));
        await host.Cluster.Topics.PublishAsync("prices", new NewEvent("TillFilled", "egg", """{"cents":0.5}"""));

        var table = await host.Cluster.QueryAsync(sql);

        AssertIncomplete(table, "read model prices has skipped 1 of its events");
        AssertIncomplete(await host.Cluster.ReadModels.QueryAsync(sql, maxRows: 1), "has skipped");
        Assert.Equal([1], table.AcceptIncomplete().As<int>());
        Assert.Empty((await host.Cluster.QueryAsync("select id from visits")).Rows);
    }

    private static void AssertIncomplete(ActorCluster.Client.QueryTable table, string gap)
    {
        Assert.Contains(gap, Assert.Throws<InvalidOperationException>(() => table.Rows).Message);
        Assert.Contains(gap, Assert.Throws<InvalidOperationException>(table.As<string>).Message);
    }

    private static Task<ActorClusterTestHost> StartAsync() =>
        ActorClusterTestHost.StartAsync(services => services.AddActorCluster(node => node.AddProjection<Income>().Hocon = Prices));

    private static void AssertRows(ProjectionHarness harness, params object[] expected) =>
        Assert.Equal(expected.Select(each => $"{each}"), harness.Query("select data from seen order by rowid").As<string>());

    private record TillFilled(int Cents)
    {
        [Upcast]
        public static TillFilled From(TillFilledInEuros old) => new(old.Euros * 100);
    }

    private sealed record TillTipped(int Cents, string Guest) : TillFilled(Cents);

    private sealed record TillFilledInEuros(int Euros);

    private sealed record TillEmptied(int Cents);

    [Topic("counts")]
    private sealed record TillCounted(int Cents);

    private abstract class Recording<T> : Projection<T>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE seen (id TEXT, data TEXT)");

        protected override void Apply(ProjectedEvent<T> next, ProjectionTables tables) =>
            tables.Execute("INSERT INTO seen VALUES ($0, $1)", next.Key, $"{next.Data}");
    }

    [Projection("income", topic: "prices")]
    private sealed class Income : Recording<TillFilled>
    {
        protected override void ApplyTombstone(string key, ProjectionTables tables) =>
            tables.Execute("DELETE FROM seen WHERE id = $0", key);
    }

    [Projection("one", topic: "prices", EventType = nameof(TillFilled))]
    private sealed class OneType : Recording<TillFilled>;

    [Projection("declared")]
    private sealed class Declared : Recording<TillCounted>;

    [Projection("viewing", topic: "prices")]
    private sealed class Viewing : Recording<Viewing.View>
    {
        public sealed record View(int Cents);
    }
}
