using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Tests.Harness;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A second service on the test's node wraps its cluster and its topics in decorators that note each call.</summary>
public sealed class DecoratedClusterTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-decorated-");
    private readonly ConcurrentQueue<string> _calls = [];
    private readonly RecordedLog _log = new();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_service_is_refused_another_service_s_group()
    {
        await using var owner = await ActorClusterTestHost.StartAsync(
            services => services.AddActorClusterService("owner").AddConsumer<Reader>("shared"));
        using var other = Build(owner, services => services.AddConsumer<Reader>("shared"));

        Assert.Contains("'owner'", (await Assert.ThrowsAsync<InvalidOperationException>(() => other.StartAsync())).Message);
    }

    [Fact]
    public async Task The_service_reports_and_keeps_its_table_and_its_handler_s_calls_still_pass_the_decorators()
    {
        await using var node = await ActorClusterTestHost.StartAsync(_ => { });
        using var service = Build(node, services => services.AddConsumer<Reader>("readers").AddAggregateTables<MeterDb>()
            .AddDbContext<MeterDb>(db => db.UseSqlite($"Data Source={Path.Combine(_folder.FullName, "meters.db")};Pooling=false")));
        await using var scope = service.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<MeterDb>();
        await db.Database.EnsureCreatedAsync();
        await service.StartAsync();
        var cluster = service.Services.GetRequiredService<IActorCluster>();

        // Only the table uses the class as an aggregate so far.
        await Assert.ThrowsAnyAsync<InvalidOperationException>(() => cluster.Topics.PublishAsync("hall", new MeterRead(1)));
        await cluster.Streams.Of<Meter>().UpdateAsync("hall", _ => [new MeterRead(7)]);
        await service.Services.GetRequiredService<DbProjections<MeterDb>>().WaitAsync<Meter>();

        Assert.Equal(7, (await db.Set<Meter>().SingleAsync()).Units);
        await Eventually.HoldsAsync("the handler has committed", async () => await node.Cluster.Keys.GetAsync("read") is not null);
        await Eventually.HoldsAsync("the instance is listed", async () =>
            $"{await ((ActorClusterClient)node.Cluster).Calls.GetAsync("/v1/services", default)}"
                .Contains(service.Services.GetRequiredService<ServiceIdentity>().Instance));
        Assert.Superset(new HashSet<string> { nameof(ITopicsClient.ReceiveAsync), "get_Locks" }, _calls.ToHashSet());
        await service.StopAsync();
    }

    [Fact]
    public async Task A_wrapper_around_a_foreign_client_is_reported()
    {
        await using var node = await ActorClusterTestHost.StartAsync(_ => { });
        using var service = Build(node, services => services.AddSingleton(Decorator.Around(node.Cluster, _calls)));

        await service.StartAsync();

        Assert.Contains(_log.Lines, line => line.Contains("claims no names and sends no reports"));
        await service.StopAsync();
    }

    private IHost Build(ActorClusterTestHost node, Action<IServiceCollection> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterApi(_ => node.Services.GetRequiredService<ClusterNode>().CreateClient());
        var plain = builder.Services.Last(each => each.ServiceType == typeof(IActorCluster)).ImplementationFactory!;
        builder.Services.AddSingleton(host => Decorator.Around((IActorCluster)plain(host), _calls));
        configure(builder.Services.AddActorClusterService("meters").AddSingleton<ILoggerProvider>(_log));
        return builder.Build();
    }

    [Topic("meters")]
    private sealed record MeterRead(int Units);

    private sealed record Meter(int Units)
    {
        public static Meter Create(MeterRead read) => new(read.Units);
    }

    private sealed class Reader : ITopicHandler<MeterRead>
    {
        public Task HandleAsync(TopicEvent<MeterRead> read, CancellationToken stop) => Task.FromResult(read.Commit.Put("read", ""));
    }

    private sealed class MeterDb(DbContextOptions<MeterDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Meter>();
    }
}
