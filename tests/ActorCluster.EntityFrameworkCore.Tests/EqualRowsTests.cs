using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Rows say what their events say, also after a rebuild, or the table refuses them.</summary>
public sealed class EqualRowsTests(SharedNode node) : DatabaseTest(node)
{
    private string Space => Topic[..20];

    [Theory]
    [InlineData("delete", false)]
    [InlineData("remove", false)]
    [InlineData("delete", true)]
    public async Task A_rebuild_fails_until_its_reset_ignores_the_query_filter(string way, bool isPerSpace)
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        var reset = new Reset { Way = way };
        var app = await StartAsync(Map, services => services.AddSingleton(reset)
            .AddDbProjection<ModelDb, Ledger>("ledger", options => options.Spaces = Space));
        var projections = app.Get<DbProjections<ModelDb>>();
        await Cluster.Topics.PublishAsync("a", new Entered(10));
        await Cluster.Topics.PublishAsync("b", new Entered(-70));
        await projections.WaitAsync<Ledger>();

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => projections.RebuildAsync<Ledger>());
        Assert.Contains(isPerSpace ? "IgnoreQueryFilters([\"positive\"])" : "IgnoreQueryFilters()", refusal.Message);

        reset.Way = "ignore";
        await projections.RebuildAsync<Ledger>();
        await using var db = app.NewContext<ModelDb>();
        Assert.Equal([-70, 10], await db.Set<Entry>().IgnoreQueryFilters().Select(entry => entry.Amount).OrderBy(x => x).ToListAsync());

        void Map(ModelBuilder model)
        {
            var entries = model.Entity<Entry>().HasQueryFilter("positive", entry => entry.Amount > 0);
            if (isPerSpace)
            {
                entries.PerSpace();
            }
        }
    }

    [Fact]
    public async Task A_member_that_cannot_be_null_compares_with_a_plain_equality()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        var app = await StartAsync(model => model.AggregateTable<Visit>(), services => services.AddAggregateTables<ModelDb>(Space));
        await BookAsync("a", "ann", DateTimeOffset.UnixEpoch, host: "bob");
        await BookAsync("b", "bob", DateTimeOffset.UnixEpoch);
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Visit>();
        await using var db = app.NewContext<ModelDb>();
        var visits = db.Set<Visit>();

        var alone = visits.Where(one => !visits.Any(other => other.Guest == one.Guest && other.At > one.At));
        var hosts = visits.Where(one => visits.Any(other => other.Host == one.Guest));
        Assert.All([alone, hosts], query => Assert.DoesNotContain("IS NULL", query.ToQueryString()));
        Assert.Equal(2, await alone.CountAsync());
        Assert.Equal("bob", (await hosts.SingleAsync()).Guest);
        Assert.Equal(2, await visits.CountAsync(one => visits.Any(other => other.Host == one.Host)));
    }

    private Task BookAsync(string key, string guest, DateTimeOffset at, string? host = null) =>
        Cluster.AppendUncheckedAsync("visits", key, null, [new Booked(guest, host, at)]);

    private Task<Instance> StartAsync(Action<ModelBuilder> model, Action<IServiceCollection> add) =>
        StartAsync<ModelDb>(services => add(services.ConfigureDbContext<ModelDb>(db => ModelDb.Use(db, model), ServiceLifetime.Singleton)));

    [Topic("visits")]
    private sealed record Booked(string Guest, string? Host, DateTimeOffset At);

    private sealed record Visit(string Guest, string? Host, DateTimeOffset At)
    {
        public static Visit Create(Booked booked) => new(booked.Guest, booked.Host, booked.At);
    }

    [Topic("entries")]
    private sealed record Entered(int Amount);

    private sealed record Entry(int Amount)
    {
        public long Id { get; init; }
    }

    private sealed class Reset
    {
        public required string Way { get; set; }
    }

    private sealed class Ledger(Reset reset) : IDbProjection<ModelDb, Entered>
    {
        public Task ApplyAsync(ModelDb db, TopicEvent<Entered> entered, CancellationToken stop) =>
            Task.FromResult(db.Add(new Entry(entered.Data.Amount)));

        public async Task ResetAsync(ModelDb db, CancellationToken stop)
        {
            var entries = reset.Way == "ignore" ? db.Set<Entry>().IgnoreQueryFilters(["positive"]) : db.Set<Entry>();
            if (reset.Way == "remove")
            {
                db.RemoveRange(await entries.ToListAsync(stop));
                return;
            }

            await entries.ExecuteDeleteAsync(stop);
        }
    }
}
