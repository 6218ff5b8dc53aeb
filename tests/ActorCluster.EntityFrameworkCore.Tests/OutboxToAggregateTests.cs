using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class OutboxToAggregateTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-outbox-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_outbox_reaches_an_aggregate_with_the_new_defaults()
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services
            .AddActorClusterService("meters")
            .AddAggregate<Meter>()
            .AddDbContext<MeterDb>(db => db.UseSqlite($"Data Source={Path.Combine(_folder.FullName, "meters.db")};Pooling=false"))
            .AddOutbox<MeterDb>());
        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<MeterDb>();
        await db.Database.EnsureCreatedAsync();
        var meters = host.Services.GetRequiredService<IAggregateStore<Meter>>();
        await meters.UpdateAsync("cellar", _ => [new MeterRead(1)]); // The first update indexes the topic by key.

        scope.ServiceProvider.GetRequiredService<Outbox<MeterDb>>().Publish(db, "hall", new MeterRead(7));
        await db.SaveChangesAsync();

        Assert.Equal(new(7), (await meters.WatchAsync("hall").FirstAsync(meter => meter.Version == 1)).State);
    }

    [Topic("meters")]
    private sealed record MeterRead(int Units);

    private sealed record Meter(int Units)
    {
        public static Meter Create(MeterRead read) => new(read.Units);
    }

    private sealed class MeterDb(DbContextOptions<MeterDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables();
    }
}
