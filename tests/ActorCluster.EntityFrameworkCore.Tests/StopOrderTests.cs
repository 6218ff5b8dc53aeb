using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Hosts without the new defaults, with a hosted service that is registered after the projection, and so stops first.</summary>
public sealed class StopOrderTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task A_projection_has_stopped_when_the_hosted_services_stop()
    {
        var locksAtStop = -1;
        var app = await StartWithLastAsync(async _ => locksAtStop = await CountLocksAsync());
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
        var app = await StartWithLastAsync(async services =>
        {
            foreach (var number in new[] { 1, 2 })
            {
                await Cluster.Topics.PublishAsync(Topic, Placed(number));
                await services.GetRequiredService<DbProjections<ShopDb>>().WaitAsync("sales");
                await using var db = await services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync();
                totals.Add((await db.Sales.SingleAsync()).Total);
                await Eventually.HoldsAsync("the projection has stopped again", async () => await CountLocksAsync() == 0);
            }
        });

        await app.Host.StopAsync();

        Assert.Equal([1, 3], totals);
    }

    private async Task<int> CountLocksAsync() => (await Cluster.Keys.ReadAsync(KeyQuery.Prefix("actorcluster/projections/"))).Keys.Count;

    private Task<Instance> StartWithLastAsync(Func<IServiceProvider, Task> stop) => StartAsync(services => services
        .AddDbProjection<ShopDb, SalesProjection>("sales", Topic)
        .AddHostedService(host => new LastService(() => stop(host))));

    private sealed class LastService(Func<Task> stop) : IHostedService
    {
        private Task? _stopping;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => _stopping ??= stop();
    }
}
