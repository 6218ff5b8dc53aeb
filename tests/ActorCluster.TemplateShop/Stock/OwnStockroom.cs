using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.TemplateShop.Stock;

/// <summary>Instances of a service, which share a table in SQLite.</summary>
internal sealed class OwnStockroom<T> : IStockroom
    where T : class, IStock
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-commands-");
    private readonly List<IHost> _hosts = [];
    private readonly List<IAggregateStore<T>> _stores = [];

    /// <param name="endpoints">Null embeds a node.</param>
    /// <param name="instances">Each has its own host, client and cache.</param>
    public static async Task<IStockroom> StartAsync(string? endpoints = null, int instances = 1)
    {
        var room = new OwnStockroom<T>();
        for (var i = 0; i < instances; i++)
        {
            var host = room.Build(endpoints);
            room._hosts.Add(host);
            await room.UseDbAsync(db => db.Database.EnsureCreatedAsync());
            await host.StartAsync();
            room._stores.Add(host.Services.GetRequiredService<IAggregateStore<T>>());
        }

        return room;
    }

    public Task MoveAsync(int caller, string key, int events = 1, bool isContended = false) =>
        _stores[caller % _stores.Count].UpdateAsync(key, _ => Enumerable.Repeat(new Moved(1), events));

    public Task BeginAsync(int caller, string key) => _stores[caller % _stores.Count].ExpectingNew().UpdateAsync(key, _ => [new Moved(1)]);

    public Task WaitForRowsAsync() => _hosts[0].Services.GetRequiredService<DbProjections<StockDb>>().WaitAsync<T>();

    public Task<long> SumAsync() => UseDbAsync(db => db.Set<T>().SumAsync(row => (long)EF.Property<int>(row, nameof(IStock.Amount))));

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }

        SqliteConnection.ClearAllPools();
        _folder.Delete(recursive: true);
    }

    private IHost Build(string? endpoints)
    {
        var builder = ApplicationHost.CreateBuilder(endpoints, _folder);

        // The service would warn that it does not run the template's handler, which is in the same assembly.
        builder.Logging.AddFilter("ActorCluster.Service", LogLevel.Error);
        builder.Services.AddActorClusterService("stock");
        builder.Services.AddAggregate<T>();
        builder.Services.AddDbContextPool<StockDb>(db => db.UseSqlite($"Data Source={Path.Combine(_folder.FullName, "stock.db")}"));
        builder.Services.AddAggregateTables<StockDb>();
        return builder.Build();
    }

    private async Task<TResult> UseDbAsync<TResult>(Func<StockDb, Task<TResult>> use)
    {
        await using var scope = _hosts[0].Services.CreateAsyncScope();
        return await use(scope.ServiceProvider.GetRequiredService<StockDb>());
    }

    private sealed class StockDb(DbContextOptions<StockDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
#if RELEASE_0_11
            modelBuilder.AddActorClusterTables().AggregateTable<T>();
#else
            modelBuilder.AddActorClusterTables().AggregateTable<T>();
#endif
    }
}
