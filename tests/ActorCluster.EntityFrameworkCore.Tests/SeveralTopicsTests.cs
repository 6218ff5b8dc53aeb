using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A projection that follows two topics, and changes one row from both.</summary>
public sealed class SeveralTopicsTests(SharedNode node) : DatabaseTest(node)
{
    private readonly Calls _calls = new();

    private string Space => Topic[..20];

    [Fact]
    public async Task Two_topics_change_one_row_in_turns_and_each_is_reported()
    {
        var app = await StartAsync(services => services.AddSingleton(_calls).AddDbProjection<ShopDb, Balance>("balance"));
        await Task.WhenAll(Enumerable.Range(1, 40).Select(total => PublishAsync(sold: total, refunded: 1)));

        Assert.Equal((80, 780), await BalanceAsync(app));
        Assert.Equal(0, _calls.Resets);
        Assert.Equal(40, await app.Projections.GetPositionAsync("balance:refunds"));
        await Assert.ThrowsAsync<ArgumentException>(() => app.Projections.GetPositionAsync("balance"));
        await Eventually.HoldsAsync("health has it", async () => (await app.HealthAsync()).Data.ContainsKey("ShopDb/balance:sold/lag"));
        await Eventually.HoldsAsync("the node shows both topics", async () =>
        {
            var tables = (await ((ActorClusterClient)Cluster).Calls.GetAsync(TableList.Path, default)).Read<TableList>().Tables;
            return tables.Select(table => table.Name).ToHashSet().IsSupersetOf(["balance:refunds", "balance:sold"]);
        });
    }

    [Fact]
    public async Task A_rebuild_covers_all_topics_even_if_one_is_missing_or_cut()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        var app = await StartAsync<Balance>(version: 0);
        await Cluster.Topics.PublishAsync("ann", new Sold(10));
        await app.Projections.RebuildAsync<Balance>();
        await PublishAsync(sold: 20, refunded: 1);
        await PublishAsync(sold: 30, refunded: 2);
        Assert.Equal((5, 57), await BalanceAsync(app));

        await app.Projections.StartRebuildAsync("balance:refunds");
        Assert.Equal((5, 57), await BalanceAsync(app));

        await Cluster.Topics.UpdateAsync("sold", new() { MaxEvents = 1 });
        await Eventually.HoldsAsync("retention has run", async () => (await Cluster.Topics.GetAsync("sold"))!.FirstOffset == 3);
        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => app.Projections.RebuildAsync<Balance>());
        Assert.Contains("from offset 3", refusal.Message);
        await app.Projections.RebuildAsync<Balance>(from: 3);
        Assert.Equal((3, 27), await BalanceAsync(app));
        Assert.Equal(3, _calls.Resets);
    }

    [Fact]
    public async Task A_higher_version_rebuilds_all_topics_once()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        await PublishAsync(sold: 10, refunded: 1);
        var app = await StartAsync<Balance>(version: 1);
        await BalanceAsync(app);
        await app.UseAsync(db => db.Sales.ExecuteUpdateAsync(set => set.SetProperty(sales => sales.Total, 1000)));
        await StopAllAsync();

        Assert.Equal((2, 9), await BalanceAsync(await StartAsync<Balance>(version: 2)));
        Assert.Equal(1, _calls.Resets);
    }

    [Fact]
    public async Task A_change_of_the_topics_needs_a_higher_version_and_counts_no_event_twice()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        await PublishAsync(sold: 10, refunded: 1);
        Assert.Equal((1, 10), await BalanceAsync(await StartAsync<Revenue>(version: 0)));

        await RequireStopAsync<Balance>(version: 0, total: 10);
        Assert.Equal((2, 9), await BalanceAsync(await StartAsync<Balance>(version: 1)));

        await RequireStopAsync<Revenue>(version: 1, total: 9);
        Assert.Equal((1, 10), await BalanceAsync(await StartAsync<Revenue>(version: 2)));
        await StopAllAsync();

        // The rows of both topics still have the positions of version 1.
        Assert.Equal((2, 9), await BalanceAsync(await StartAsync<Balance>(version: 3)));
    }

    [Fact]
    public async Task One_topic_that_has_gone_back_stops_the_projection_or_rebuilds_all_of_it()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        await PublishAsync(sold: 10, refunded: 1);
        var app = await StartAsync<Balance>(version: 0);
        await BalanceAsync(app);
        await app.Host.StopAsync();

        // As after a restore that has lost a later sale.
        await app.UseAsync(db => db.Sales.ExecuteUpdateAsync(set => set.SetProperty(sales => sales.Total, 1000)));
        await app.UseAsync(db => db.Database.ExecuteSqlRawAsync(
            """UPDATE "ActorClusterProjections" SET "Position" = 2 WHERE "Name" LIKE 'balance:sold%'"""));
        Assert.Contains("topic 'sold'", (await Assert.ThrowsAsync<ActorClusterException>(() => BalanceAsync(app))).Message);

        Assert.Equal((2, 9), await BalanceAsync(await StartAsync<Balance>(version: 0, rebuildsAfterRestore: true)));
    }

    [Fact]
    public async Task Merged_topics_give_the_same_rows_live_after_a_backlog_and_in_a_rebuild()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        var app = await StartMergedAsync();
        await PublishInTurnAsync(new Priced(10), new Sold(1), new Priced(20), new Sold(1));
        Assert.Equal(30, (await BalanceAsync(app)).Total);

        await StopAllAsync();
        await PublishInTurnAsync(new Sold(1), new Priced(100), new Sold(2), new Priced(1));
        app = await StartMergedAsync();
        Assert.Equal((1, 250), await BalanceAsync(app));

        await app.Projections.RebuildAsync<Turnover>();
        Assert.Equal((1, 250), await BalanceAsync(app));
        await app.Projections.StartRebuildAsync("balance");
        Assert.Equal((1, 250), await BalanceAsync(app));
    }

    [Fact]
    public async Task Merged_topics_keep_their_own_order_and_go_by_the_times_of_imported_events()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        await ImportAsync("sold", ("Sold", 1, 4), ("Sold", 1, 6));
        await ImportAsync("prices", ("Priced", 10, 3), ("Priced", 20, 1), ("Priced", 300, 5));
        Assert.Equal(320, (await BalanceAsync(await StartMergedAsync())).Total);

        Task ImportAsync(string topic, params (string Type, int Total, int Day)[] events)
        {
            var lines = events.Select(each =>
                $$"""{"key":"tea","type":"{{each.Type}}","data":{"total":{{each.Total}}},"at":"2020-01-0{{each.Day}}T00:00:00Z"}""");
            return Cluster.Topics.ImportAsync(topic, new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', lines))));
        }
    }

    [Fact]
    public async Task An_idle_topic_delays_no_merged_topic_and_a_failing_event_stops_all()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        var app = await StartMergedAsync();
        await PublishInTurnAsync(new Priced(10));
        Assert.Equal((10, 0), await BalanceAsync(app));

        await PublishInTurnAsync(new Sold(-1), new Priced(20));
        await Log.WaitForAsync($"'balance:prices@{Space}' of ShopDb has failed and will retry: offset 1 of topic 'sold'");
        Assert.Equal(1, await app.Projections.GetPositionAsync("balance:prices"));
    }

    [Fact]
    public async Task Merged_topics_count_each_event_once_while_two_instances_run()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        var app = await StartAsync<Balance>(version: 0, merges: true);
        await StartAsync<Balance>(version: 0, merges: true);
        await Task.WhenAll(Enumerable.Range(1, 200).Select(total => PublishAsync(sold: total, refunded: 1)));
        Assert.Equal((400, 19_900), await BalanceAsync(app));
    }

    private static async Task<(int Events, long Total)> BalanceAsync(Instance app)
    {
        await app.Projections.WaitAsync("balance");
        var sales = await app.UseAsync(db => db.Sales.SingleAsync());
        return (sales.Orders, sales.Total);
    }

    private async Task RequireStopAsync<TProjection>(int version, long total)
        where TProjection : class
    {
        await StopAllAsync();
        Log.Lines.Clear();
        var app = await StartAsync<TProjection>(version);
        await Log.WaitForAsync("were built from other topics");
        Assert.Equal(total, await app.UseAsync(db => db.Sales.Select(sales => sales.Total).SingleAsync()));
        await StopAllAsync();
    }

    private Task PublishAsync(int sold, int refunded) =>
        Cluster.CommitAsync(new AtomicCommit().Publish("ann", new Sold(sold)).Publish("ann", new Refunded(refunded)));

    private Task<Instance> StartAsync<TProjection>(int version, bool rebuildsAfterRestore = false, bool? merges = false)
        where TProjection : class => StartAsync(services => services.AddSingleton(_calls)
        .AddDbProjection<ShopDb, TProjection>("balance", options =>
        {
            options.Spaces = Space;
            options.Version = version;
            options.MergeTopics = merges ?? options.MergeTopics;
            options.RebuildAfterRestore = rebuildsAfterRestore;
        }));

    /// <summary>Topics are merged by default.</summary>
    private Task<Instance> StartMergedAsync() => StartAsync<Turnover>(version: 0, merges: null);

    /// <summary>Events of one millisecond have no order, so each waits for the next one.</summary>
    private async Task PublishInTurnAsync(params object[] events)
    {
        foreach (var each in events)
        {
            await Cluster.Topics.PublishAsync("tea", each);
            var later = DateTimeOffset.UtcNow.AddMilliseconds(2);
            await Eventually.HoldsAsync("a millisecond has passed", () => DateTimeOffset.UtcNow > later);
        }
    }

    [Topic("prices")]
    private sealed record Priced(int Total);

    [Topic("sold")]
    private sealed record Sold(int Total);

    [Topic("refunds")]
    private sealed record Refunded(int Total);

    private sealed class Calls
    {
        public int Resets { get; set; }
    }

    private class Revenue(Calls calls) : IDbProjection<ShopDb, Sold>
    {
        public Task ApplyAsync(ShopDb db, TopicEvent<Sold> sold, CancellationToken stop) => AddAsync(db, sold.Data.Total, stop);

        public Task ResetAsync(ShopDb db, CancellationToken stop)
        {
            calls.Resets++;
            return db.Sales.ExecuteDeleteAsync(stop);
        }

        protected async Task AddAsync(ShopDb db, int total, CancellationToken stop)
        {
            var sales = await db.Sales.SingleOrDefaultAsync(stop) ?? db.Sales.Add(new() { Id = "all" }).Entity;
            sales.Orders++;
            sales.Total += total;
        }
    }

    /// <summary>Keeps the price in <see cref="Sales.Orders"/>, and adds up the sales at the price of their time.</summary>
    private sealed class Turnover : IDbProjection<ShopDb, Priced>, IDbProjection<ShopDb, Sold>
    {
        public async Task ApplyAsync(ShopDb db, TopicEvent<Priced> priced, CancellationToken stop) =>
            (await RowAsync(db, stop)).Orders = priced.Data.Total;

        public async Task ApplyAsync(ShopDb db, TopicEvent<Sold> sold, CancellationToken stop)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(sold.Data.Total);
            var sales = await RowAsync(db, stop);
            sales.Total += sold.Data.Total * sales.Orders;
        }

        public Task ResetAsync(ShopDb db, CancellationToken stop) => db.Sales.ExecuteDeleteAsync(stop);

        private static async Task<Sales> RowAsync(ShopDb db, CancellationToken stop) =>
            await db.Sales.SingleOrDefaultAsync(stop) ?? db.Sales.Add(new() { Id = "all" }).Entity;
    }

    private sealed class Balance(Calls calls) : Revenue(calls), IDbProjection<ShopDb, Refunded>
    {
        public Task ApplyAsync(ShopDb db, TopicEvent<Refunded> refunded, CancellationToken stop) =>
            AddAsync(db, -refunded.Data.Total, stop);
    }
}
