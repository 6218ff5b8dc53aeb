using System.Data.Common;
using ActorCluster.Client;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Services;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>One instance of a service stands still before a commit in PostgreSQL, and keeps its row locks.</summary>
[Collection(PostgresCollection.Name)]
public sealed class OpenTransactionTests(SharedNode node, PostgresServer server) : DatabaseTest(node)
{
    private readonly ServiceBoard _board = node.Host.Services.GetRequiredService<ClusterNode>().Replica.ServiceBoard;
    private readonly Freeze _freeze = new();

    [FactNeeding("postgres")]
    public async Task The_new_owner_of_a_table_ends_the_transaction_of_the_old_one()
    {
        Connection = server.NewDatabase();
        var owner = await StartAsync(services => AddShop(services).ConfigureDbContext<ShopDb>(db => db.AddInterceptors(_freeze)));
        await Cluster.Topics.PublishAsync(Topic, [Placed(1)]);
        await owner.Projections.WaitAsync("sales");
        var locks = await Cluster.Keys.ReadAsync(KeyQuery.Prefix("actorcluster/projections/"));
        var other = await StartAsync(services => AddShop(services));
        _freeze.IsArmed = true;
        await Cluster.Topics.PublishAsync(Topic, [Placed(2)]);
        await _freeze.Frozen.Task;

        await Task.WhenAll(locks.Keys.Select(each => Cluster.Keys.DeleteAsync(each.Key)));

        await Eventually.HoldsAsync("the row has both orders", async () => await TotalAsync(other) == 3);
        _freeze.Thawed.SetResult();
        await Cluster.Topics.PublishAsync(Topic, [Placed(4)]);
        await other.Projections.WaitAsync("sales");
        Assert.Equal(7, await TotalAsync(other));
    }

    [FactNeeding("postgres")]
    public async Task The_rebuild_of_an_instance_is_ended_only_once_that_instance_is_silent()
    {
        Connection = server.NewDatabase();
        var other = await StartAsync(services => AddShop(services));
        await Cluster.Topics.PublishAsync(Topic, [Placed(1)]);
        await other.Projections.WaitAsync("sales");
        var frozen = await StartAsync(services => AddShop(services).ConfigureDbContext<ShopDb>(db => db.AddInterceptors(_freeze)));
        _freeze.IsArmed = true;
        var rebuild = frozen.Projections.RebuildAsync("sales");
        await _freeze.Frozen.Task;
        await Cluster.Topics.PublishAsync(Topic, [Placed(2)]);
        await PassAsync(frozen);
        await PassAsync(frozen);
        Assert.Equal(1, await TotalAsync(other));

        // The first wait lets a report that is still on its way arrive.
        frozen.Get<InstanceReporter>().Dispose();
        await PassAsync(other);
        await PassAsync(other);
        await PassAsync(other);

        await Eventually.HoldsAsync("the row has both orders", async () => await TotalAsync(other) == 3);
        _freeze.Thawed.SetResult();
        await Assert.ThrowsAnyAsync<Exception>(() => rebuild);
    }

    [FactNeeding("postgres")]
    public async Task A_role_that_may_end_no_transaction_starts_a_table_and_takes_it_over()
    {
        var database = server.NewDatabase();
        PostgresServer.Execute(database, """
            CREATE ROLE modest LOGIN; GRANT ALL ON SCHEMA public TO modest;
            REVOKE EXECUTE ON FUNCTION pg_terminate_backend FROM PUBLIC
            """);
        Connection = $"{database};Username=modest";
        var owner = await StartAsync(services => AddShop(services).ConfigureDbContext<ShopDb>(db => db.AddInterceptors(_freeze)));
        await Cluster.Topics.PublishAsync(Topic, [Placed(1)]);
        await owner.Projections.WaitAsync("sales");
        Assert.DoesNotContain(Log.Lines, line => line.Contains("pg_terminate_backend"));

        var locks = await Cluster.Keys.ReadAsync(KeyQuery.Prefix("actorcluster/projections/"));
        var other = await StartAsync(services => AddShop(services));
        _freeze.IsArmed = true;
        await Cluster.Topics.PublishAsync(Topic, [Placed(2)]);
        await _freeze.Frozen.Task;
        await Task.WhenAll(locks.Keys.Select(each => Cluster.Keys.DeleteAsync(each.Key)));
        await Log.WaitForAsync("which it may not end");

        _freeze.Thawed.SetResult();
        await Cluster.Topics.PublishAsync(Topic, [Placed(4)]);
        await other.Projections.WaitAsync("sales");
        Assert.Equal(7, await TotalAsync(other));
    }

    private static Task<long> TotalAsync(Instance app) => app.UseAsync(db => db.Sales.SumAsync(sales => sales.Total));

    /// <summary>Lets two thirds of the timeout pass, and waits for an instance's next report.</summary>
    private Task PassAsync(Instance living)
    {
        var id = living.Get<ServiceIdentity>().Instance;
        _board.Pass(20_000);
        return Eventually.HoldsAsync("the instance has reported", () =>
            _board.All.SelectMany(service => service.Instances).Where(each => each.Id == id).Any(each => each.AgeMs < 5000));
    }

    private IServiceCollection AddShop(IServiceCollection services) =>
        services.AddActorClusterService(Topic).AddDbProjection<ShopDb, SalesProjection>("sales", Topic);

    private sealed class Freeze : DbTransactionInterceptor
    {
        public bool IsArmed { get; set; }

        public TaskCompletionSource Frozen { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Thawed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken)
        {
            if (IsArmed)
            {
                Frozen.TrySetResult();
                await Thawed.Task;
            }

            return result;
        }
    }
}
