using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Benchmarks.Tables;

/// <summary>The template's aggregate and context: with an embedded node and SQLite, or with node processes and PostgreSQL.</summary>
internal sealed class OwnTable(DirectoryInfo folder, IHost host) : IOrderTable
{
    private readonly IAggregateStore<Order> _orders = host.Services.GetRequiredService<IAggregateStore<Order>>();

    public IServiceProvider Services => host.Services;

    public DbProjections<OrderDb> Tables { get; } = host.Services.GetRequiredService<DbProjections<OrderDb>>();

    public static async Task<OwnTable> StartAsync(string? endpoints, string? postgres)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-tables-");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.Error);
        if (endpoints is null)
        {
            builder.Configuration["ActorCluster:DataDirectory"] = Path.Combine(folder.FullName, "data");
            foreach (var address in new[] { "Client", "Http", "Remoting" })
            {
                builder.Configuration[$"ActorCluster:Members:n1:{address}"] = "127.0.0.1:0";
            }

            builder.Services.AddActorCluster();
        }
        else
        {
            builder.Services.AddActorClusterClient(endpoints);
        }

        var sqlite = $"Data Source={Path.Combine(folder.FullName, "orders.db")}";
        builder.Services.AddDbContext<OrderDb>(db => _ = postgres is null ? db.UseSqlite(sqlite) : db.UseNpgsql(postgres));
        builder.Services.AddHostedService<CreateDatabase>().AddAggregate<Order>().AddAggregateTables<OrderDb>();
        var host = builder.Build();
        await host.StartAsync();
        return new(folder, host);
    }

    public async Task PlaceAsync(string id, bool waitsForRow)
    {
        var stored = await _orders.UpdateAsync(id, order => order is null ? [new OrderPlaced("tea", 5)] : []);
        if (waitsForRow)
        {
            await Tables.WaitAsync(stored);
        }
    }

    public Task CatchUpAsync() => Tables.WaitAsync<Order>();

    public Task<long> CountAsync() => UseAsync(db => db.Orders.LongCountAsync());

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
