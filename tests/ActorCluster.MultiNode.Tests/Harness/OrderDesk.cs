using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>A service in this process with a table of orders. Its database outlives its instances.</summary>
internal sealed class OrderDesk : IAsyncDisposable
{
    public const string Topic = "desk-orders";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private IHost? _host;

    public IServiceProvider Services => _host!.Services;

    private string Connection => $"Data Source={Path.Combine(_folder, "desk.db")};Pooling=false";

    /// <summary>Replaces the running instance.</summary>
    public async Task StartAsync(string endpoints, string? adopts = null, Action<IServiceCollection>? configure = null)
    {
        await StopAsync();
        await UseAsync(db => db.Database.EnsureCreatedAsync());
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(adopts is null ? [] : [new("ActorClusterService:AdoptCluster", adopts)]);
        builder.Services.AddActorClusterClient(endpoints).AddActorClusterService("desk").AddAggregate<Order>()
            .AddDbContext<DeskDb>(db => db.UseSqlite(Connection)).AddAggregateTables<DeskDb>();
        configure?.Invoke(builder.Services);
        _host = builder.Build();
        await Task.Run(() => _host.StartAsync());
    }

    public async Task StopAsync()
    {
        using var host = _host;
        _host = null;
        await (host?.StopAsync() ?? Task.CompletedTask);
    }

    /// <summary>Returns once the table has the orders.</summary>
    public async Task PlaceAsync(params string[] ids)
    {
        foreach (var id in ids)
        {
            await Services.GetRequiredService<IAggregateStore<Order>>().UpdateAsync(id, _ => [new Placed($"address of {id}")]);
        }

        await Services.GetRequiredService<DbProjections<DeskDb>>().WaitAsync<Order>();
    }

    public Task<int> CountRowsAsync() => UseAsync(db => db.Set<Order>().CountAsync());

    public async Task<T> UseAsync<T>(Func<DeskDb, Task<T>> use)
    {
        await using var db = new DeskDb(new DbContextOptionsBuilder<DeskDb>().UseSqlite(Connection).UseAggregateTables().Options);
        return await use(db);
    }

    /// <summary>Waits until the service's own health check has a status, and a text that contains all these parts.</summary>
    public Task WhenAsync(HealthStatus status, params string[] parts) => Eventually.HoldsAsync(
        $"the service is {status}: {string.Join(", ", parts)}", async () =>
        {
            var report = await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name.EndsWith("service"));
            var entry = report.Entries.Values.Single();
            return entry.Status == status && Array.TrueForAll(parts, part => entry.Description?.Contains(part) == true);
        });

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Topic(Topic)]
    internal sealed record Placed(string Address);

    internal sealed record Order(string Id, string Address)
    {
        public static Order Create(Placed placed) => new("", placed.Address);
    }

    internal sealed class DeskDb(DbContextOptions<DeskDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Order>();
    }
}
