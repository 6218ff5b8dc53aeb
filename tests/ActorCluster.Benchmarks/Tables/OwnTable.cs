using ActorCluster.Benchmarks.Commands;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Benchmarks.Tables;

/// <summary>The template's aggregate and context: with an embedded node and SQLite, or with node processes and PostgreSQL.</summary>
internal sealed class OwnTable(DirectoryInfo folder, IHost host) : IOrderTable
{
    private readonly IAggregateStore<Order> _orders = host.Services.GetRequiredService<IAggregateStore<Order>>();
    private readonly IStreamsClient _streams = host.Services.GetRequiredService<IStreamsClient>();

    /// <summary>Whether a stream begins without a load, as in Marten. Otherwise an update begins it.</summary>
    public bool Appends { get; init; }

    public IServiceProvider Services => host.Services;

    public DbProjections<OrderDb> Tables { get; } = host.Services.GetRequiredService<DbProjections<OrderDb>>();

    public static async Task<OwnTable> StartAsync(string? endpoints, string? postgres, bool appends)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-tables-");
        var builder = ApplicationHost.CreateBuilder(endpoints, folder);
        var sqlite = $"Data Source={Path.Combine(folder.FullName, "orders.db")}";
        builder.Services.AddDbContext<OrderDb>(db => _ = postgres is null ? db.UseSqlite(sqlite) : db.UseNpgsql(postgres));
        builder.Services.AddHostedService<CreateDatabase>().AddAggregate<Order>().AddAggregateTables<OrderDb>();
        var host = builder.Build();
        await host.StartAsync();
        return new(folder, host) { Appends = appends };
    }

    public async Task PlaceAsync(string id, bool waitsForRow)
    {
        if (Appends)
        {
            await _streams.AppendAsync("orders", id, expectedVersion: 0, [new OrderPlaced("tea", 5)]);
            await (waitsForRow ? Tables.WaitAsync<Order>(AcceptedRows.ParkedAndOutdated) : Task.CompletedTask);
            return;
        }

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
