using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class DbProjectionTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task Any_instance_reads_its_write_and_the_second_takes_over()
    {
        var first = await StartAsync(AddSales);
        await PublishAsync(1, 20);
        Assert.Equal((20, 210), await SalesAsync(first));

        var second = await StartAsync(services => AddSales(services.AddOutbox<ShopDb>()));
        await second.SaveAsync(Topic, Placed(21));
        await second.Outbox.FlushAsync();
        Assert.Equal((21, 231), await SalesAsync(second));

        await first.Host.StopAsync();
        await PublishAsync(22, 1);
        Assert.Equal((22, 253), await SalesAsync(second));
        Assert.Empty(Log.Lines);
    }

    [Fact]
    public async Task Changes_are_saved_although_the_application_does_not_track_its_queries()
    {
        var app = await StartAsync(services =>
            AddSales(services.ConfigureDbContext<ShopDb>(options => options.UseQueryTrackingBehavior(QueryTrackingBehavior.NoTracking))));
        await PublishAsync(1, 3);
        Assert.Equal((3, 6), await SalesAsync(app));
    }

    [Fact]
    public async Task A_paused_instance_that_believes_in_its_lock_changes_nothing()
    {
        var (paused, fenced) = (new TaskCompletionSource(), new TaskCompletionSource());
        using var resume = new ManualResetEventSlim();
        var locks = Replace(Cluster.Locks, nameof(Cluster.Locks.AcquireAsync), arguments =>
        {
            _ = paused.Task.IsCompleted && fenced.TrySetResult();
            return Cluster.Locks.AcquireAsync($"{Topic}-zombie", cancellationToken: (CancellationToken)arguments[^1]!);
        });
        await PublishAsync(1, 3);
        var zombie = await StartAsync(
            services => AddSales(services.AddScoped(_ =>
            {
                paused.TrySetResult();
                resume.Wait();
                return new SalesProjection();
            })),
            Replace(Cluster, $"get_{nameof(Cluster.Locks)}", _ => locks));
        await paused.Task;

        var successor = await StartAsync(AddSales);
        await successor.Projections.WaitAsync("sales");
        resume.Set();
        await fenced.Task;
        Assert.Equal((3, 6), await SalesAsync(zombie));
    }

    [Fact]
    public async Task A_failing_event_stops_the_projection_just_before_it_until_it_is_fixed()
    {
        var failing = new FailsAtFive();
        await PublishAsync(1, 8);
        var app = await StartAsync(services => AddSales(services.AddSingleton<SalesProjection>(failing)));
        await Log.WaitForAsync($"offset 5 of topic '{Topic}' cannot be applied: a bug");
        await Eventually.HoldsAsync("four events are applied", async () => await app.Projections.GetPositionAsync("sales") == 4);
        await app.WaitForHealthAsync(HealthStatus.Degraded);
        Assert.Equal(4, await app.UseAsync(db => db.Sales.SumAsync(sales => sales.Orders)));

        failing.IsFixed = true;
        Assert.Equal((8, 36), await SalesAsync(app));
        await app.WaitForHealthAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_rebuild_replaces_the_rows_of_an_idle_projection()
    {
        var app = await StartAsync(AddSales);
        await PublishAsync(1, 3);
        await app.Projections.WaitAsync("sales");
        await app.UseAsync(db => db.Sales.ExecuteUpdateAsync(set => set.SetProperty(sales => sales.Total, 1000)));

        await app.Projections.RebuildAsync("sales");
        Assert.Equal((3, 6), await SalesAsync(app));
    }

    [Fact]
    public async Task Retention_that_overtakes_a_projection_stops_it_until_a_rebuild_accepts_the_loss()
    {
        await PublishAsync(1, 1);
        await SalesAsync(await StartAsync(AddSales));
        await StopAllAsync();
        await PublishAsync(2, 4);
        await Cluster.Topics.UpdateAsync(Topic, new() { MaxEvents = 2 });

        var app = await StartAsync(AddSales);
        await Log.WaitForAsync($"will retry: retention has removed offsets 2 to 3 of topic '{Topic}'");
        await app.WaitForHealthAsync(HealthStatus.Degraded);
        Assert.Equal(ErrorCodes.Compacted, (await Assert.ThrowsAsync<ActorClusterException>(() => SalesAsync(app))).Code);
        await Assert.ThrowsAsync<ActorClusterException>(() => app.Projections.RebuildAsync("sales"));
        Assert.Equal(1, await app.UseAsync(db => db.Sales.CountAsync()));

        await app.Projections.RebuildAsync("sales", from: 4);
        Assert.Equal((2, 9), await SalesAsync(app));
    }

    [Fact]
    public async Task A_topic_with_other_events_at_the_same_offsets_stops_the_projection()
    {
        await PublishAsync(1, 2);
        await SalesAsync(await StartAsync(AddSales));
        await StopAllAsync();

        // Another topic stands for the same one in a restored cluster: first shorter than the position, then longer.
        var restored = $"{Topic}-restored";
        var app = await BuildAsync(services => services.AddDbProjection<ShopDb, SalesProjection>("sales", restored));
        Assert.Equal(ErrorCodes.Conflict, (await Assert.ThrowsAsync<ActorClusterException>(() => SalesAsync(app))).Code);
        await Cluster.Topics.PublishAsync(restored, [Placed(7), Placed(8), Placed(9)]);
        await app.Host.StartAsync();
        await Log.WaitForAsync($"topic '{restored}' does not continue from offset 2");
        Assert.Equal(2, await app.Projections.GetPositionAsync("sales"));
    }

    [Fact]
    public async Task A_projection_that_asks_for_it_rebuilds_itself_when_its_topic_has_gone_back()
    {
        await PublishAsync(1, 3);
        await SalesAsync(await StartAsync(AddSales));
        await StopAllAsync();

        // Another topic stands for the same one in a restored cluster.
        var restored = $"{Topic}-restored";
        await Cluster.Topics.PublishAsync(restored, [Placed(10), Placed(11)]);
        var app = await StartAsync(services =>
            services.AddDbProjection<ShopDb, SalesProjection>("sales", restored, options => options.RebuildAfterRestore = true));
        Assert.Equal((2, 21), await SalesAsync(app));
    }

    [Fact]
    [Long]
    public async Task A_wait_for_a_failing_projection_throws_the_cause()
    {
        await PublishAsync(1, 8);
        var app = await StartAsync(services => AddSales(services.AddSingleton<SalesProjection>(new FailsAtFive())));
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => app.Projections.WaitAsync("sales"));
        Assert.Equal(ErrorCodes.Unavailable, failure.Code);
        Assert.Contains("a bug", failure.Message);
    }

    [Fact]
    [Long]
    public async Task A_wait_ends_although_the_last_events_are_erased()
    {
        await Cluster.Topics.UpdateAsync(Topic, new() { IndexByKey = true });
        await Cluster.Topics.PublishAsync(Topic, [Placed(1, "bob"), Placed(2), Placed(3, "bob")]);
        await Cluster.Streams.EraseAsync(Topic, "bob");
        Assert.Equal((1, 2), await SalesAsync(await StartAsync(AddSales)));
    }

    private static async Task<(int Orders, long Total)> SalesAsync(Instance app)
    {
        await app.Projections.WaitAsync("sales");
        var sales = await app.UseAsync(db => db.Sales.SingleAsync());
        return (sales.Orders, sales.Total);
    }

    private void AddSales(IServiceCollection services) => services.AddDbProjection<ShopDb, SalesProjection>("sales", Topic);

    private Task PublishAsync(int first, int count) =>
        Cluster.Topics.PublishAsync(Topic, [.. Enumerable.Range(first, count).Select(number => Placed(number))]);

    private sealed class FailsAtFive : SalesProjection
    {
        public bool IsFixed { get; set; }

        public override async Task ApplyAsync(ShopDb db, Event received, CancellationToken cancellationToken)
        {
            await base.ApplyAsync(db, received, cancellationToken);
            await db.SaveChangesAsync(cancellationToken);
            if (received.Offset == 5 && !IsFixed)
            {
                throw new InvalidOperationException("a bug");
            }
        }
    }
}
