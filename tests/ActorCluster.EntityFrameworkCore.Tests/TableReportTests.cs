using System.Net;
using ActorCluster.AppTables;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Services;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>What an application tells the nodes of its projections, and what it takes from their operators.</summary>
public sealed class TableReportTests(SharedNode node) : DatabaseTest(node)
{
    private readonly ClusterNode _node = node.Host.Services.GetRequiredService<ClusterNode>();

    private ClusterCalls Calls => ((ActorClusterClient)Cluster).Calls;

    [Fact]
    public async Task A_rebuild_that_is_requested_while_the_application_is_down_begins_at_its_return()
    {
        await Cluster.Topics.PublishAsync(Topic, [Placed(1), Placed(2)]);
        var app = await StartAsync(AddSales);
        await app.Projections.WaitAsync("sales");
        await WaitForAsync(table => table is { Name: "sales", Kind: "projection", Context: nameof(ShopDb), State: "following" });
        await app.UseAsync(db => db.Sales.ExecuteDeleteAsync());
        await StopAllAsync();

        var rebuild = new ApiRequest(HttpMethod.Post, $"/v1/topics/{Topic}/tables/sales/rebuild");
        await Calls.SendAsync(rebuild, Repetition.OnlyIfNotDone, default);
        await WaitForAsync(table => table.Requests is ["rebuild"]);
        app = await StartAsync(AddSales);
        await WaitForAsync(table => table.Requests is []);

        await app.Projections.WaitAsync("sales");
        Assert.Equal(3, await app.UseAsync(db => db.Sales.Select(sales => sales.Total).SingleAsync()));
        Assert.Empty(Log.Lines);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_table_without_its_database_shows_its_true_lag_and_fails_also_after_a_restart(bool isNamed)
    {
        var service = $"shop-{Guid.NewGuid():N}";
        await Cluster.Topics.PublishAsync(Topic, [Placed(1)]);
        var app = await StartAsync(Add);
        await app.Projections.WaitAsync("sales");
        await app.UseAsync(db => db.Database.ExecuteSqlRawAsync("""ALTER TABLE "ActorClusterProjections" RENAME TO "Away" """));
        await WaitForAsync(table => table.State == "failing");

        await Cluster.Topics.PublishAsync(Topic, [Placed(2), Placed(3)]);
        await Eventually.HoldsAsync("the metric has the lag", () => Known()?.Lag == 2);
        await StopAllAsync();
        _node.Replica.TableSharing.Board.Forget(TableSpace.Default, Known()!.Id);
        app = await StartAsync(Add);

        await WaitForAsync(table => table.State == "failing" && table.Error!.Contains("ActorClusterProjections"));
        await Eventually.HoldsAsync("a named service warns", () =>
            !isNamed || WarningsOf(service).Any(text => text.Contains("its table 'sales' cannot use its database")));
        await app.UseAsync(db => db.Database.ExecuteSqlRawAsync("""ALTER TABLE "Away" RENAME TO "ActorClusterProjections" """));
        await WaitForAsync(table => table is { State: "following", Position: 3 });
        Assert.Equal(3, Known()!.Report.Position);
        await Eventually.HoldsAsync("the warning has ended", () => !WarningsOf(service).Any());

        void Add(IServiceCollection services) =>
            AddSales(isNamed ? services.AddActorClusterService(service) : services);

        KnownTable? Known() => _node.Replica.KnownTables.SingleOrDefault(table => table.Topic == Topic);
    }

    [Fact]
    public async Task A_request_that_ends_during_the_stop_can_still_wait_for_its_rows()
    {
        Instance app = null!;
        var server = new WebServer(async () =>
        {
            await Cluster.Topics.PublishAsync(Topic, [Placed(5)]);
            await app.Projections.WaitAsync("sales");
        });
        app = await StartAsync(services => services.AddActorClusterService(Topic)
            .AddDbProjection<ShopDb, SalesProjection>("sales", Topic).AddHostedService(_ => server));

        await app.Host.StopAsync();

        Assert.Equal(5, await app.UseAsync(db => db.Sales.Select(sales => sales.Total).SingleAsync()));
    }

    /// <summary>The node's status has only the first few, and other tests leave services behind.</summary>
    private IEnumerable<string> WarningsOf(string service) =>
        _node.Replica.ServiceBoard.All.Where(each => each.Id.Name == service)
            .SelectMany(each => ServiceWarnings.Of(each, withCauses: true));

    private void AddSales(IServiceCollection services) => services.AddDbProjection<ShopDb, SalesProjection>("sales", Topic);

    private Task WaitForAsync(Func<TableReply, bool> holds) => Eventually.HoldsAsync("the node shows the projection", async () =>
        (await Calls.GetAsync(TableList.Path, default)).Read<TableList>().Tables.Any(table => table.Topic == Topic && holds(table)));
}
