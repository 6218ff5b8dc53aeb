using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.TemplateShop;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Benchmarks.Tables;

/// <summary>The template's aggregate and context: with an embedded node and SQLite, or with node processes and PostgreSQL.</summary>
internal sealed class OwnTable(DirectoryInfo folder, IHost host) : IAsyncDisposable
{
    private readonly IAggregateStore<Order> _orders = host.Services.GetRequiredService<IAggregateStore<Order>>();

    public IServiceProvider Services => host.Services;

    public DbProjections<OrderDb> Tables { get; } = host.Services.GetRequiredService<DbProjections<OrderDb>>();

    public static async Task<OwnTable> StartAsync(string? endpoints, string? postgres)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-tables-");
        var builder = ApplicationHost.CreateBuilder(endpoints, folder);
        builder.Services.AddActorClusterService("orders");
        var sqlite = $"Data Source={Path.Combine(folder.FullName, "orders.db")}";
        builder.Services.AddDbContext<OrderDb>(db => _ = postgres is null ? db.UseSqlite(sqlite) : db.UseNpgsql(postgres));
        ShopTables.CreateAtStart(builder.Services).AddAggregate<Order>().AddAggregateTables<OrderDb>();
        var host = builder.Build();
        await host.StartAsync();
        return new(folder, host);
    }

    public Task PlaceAsync(string id) => _orders.UpdateAsync(id, order => order is null ? [new OrderPlaced("tea", 5)] : []);

    public Task CatchUpAsync() => Tables.WaitAsync<Order>();

    public async Task<T> UseAsync<T>(Func<OrderDb, Task<T>> use)
    {
        await using var scope = host.Services.CreateAsyncScope();
        return await use(scope.ServiceProvider.GetRequiredService<OrderDb>());
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
        SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
    }
}
