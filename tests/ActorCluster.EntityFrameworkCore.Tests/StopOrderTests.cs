using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A hosted service that is registered after a projection stops before it, and one that is registered first stops later.</summary>
public sealed class StopOrderTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task A_projection_has_stopped_when_a_hosted_service_that_was_registered_first_stops()
    {
        var locksAtStop = -1;
        var app = await StartWithAsync(isFirst: true, async _ => locksAtStop = await CountLocksAsync());
        await Cluster.Topics.PublishAsync(Topic, Placed(1));
        await app.Projections.WaitAsync("sales");
        Assert.Equal(1, await CountLocksAsync());

        await app.Host.StopAsync();

        Assert.Equal(0, locksAtStop);
    }

    [Fact]
    public async Task The_last_queries_of_a_stopping_instance_see_their_writes()
    {
        List<long> totals = [];
        var app = await StartWithAsync(isFirst: false, async services =>
        {
            foreach (var number in new[] { 1, 2 })
            {
                await Cluster.Topics.PublishAsync(Topic, Placed(number));
                await services.GetRequiredService<DbProjections<ShopDb>>().WaitAsync("sales");
                await using var db = await services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync();
                totals.Add((await db.Sales.SingleAsync()).Total);
            }
        });

        await app.Host.StopAsync();

        Assert.Equal([1, 3], totals);
    }

    private async Task<int> CountLocksAsync() => (await Cluster.Keys.ReadAsync(KeyQuery.Prefix("actorcluster/projections/"))).Keys.Count;

    private Task<Instance> StartWithAsync(bool isFirst, Func<IServiceProvider, Task> stop) => StartAsync(services =>
    {
        var own = ServiceDescriptor.Singleton<IHostedService>(host => new OwnService(() => stop(host)));
        services.AddActorClusterService(Topic).AddDbProjection<ShopDb, SalesProjection>("sales", Topic);
        services.Insert(isFirst ? 0 : services.Count, own);
    });

    private sealed class OwnService(Func<Task> stop) : IHostedService
    {
        private Task? _stopping;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => _stopping ??= stop();
    }
}
