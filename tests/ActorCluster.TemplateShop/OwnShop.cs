using System.Data.Common;
using ActorCluster.EntityFrameworkCore;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace ActorCluster.TemplateShop;

/// <summary>The project template's service. Each request has a scope, as behind its endpoints.</summary>
internal sealed class OwnShop : IShop
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-orders-");
    private readonly IHost _host;

    private OwnShop(ShopSettings settings)
    {
        var builder = ApplicationHost.CreateBuilder(settings.Endpoints, _folder);
        builder.Configuration["ActorClusterService:TablesFolder"] = Path.Combine(_folder.FullName, "tables");
        if (settings.Postgres is not null)
        {
            // The template leaves this to its migrations.
            ShopTables.CreateAtStart(builder.Services);
        }

        builder.Services.AddOrders(settings.Postgres);
        var listener = new CommitListener(Commits);
        builder.Services.ConfigureDbContext<OrderDb>(db => db.AddInterceptors(listener));
        _host = builder.Build();
    }

    public CommitNotices Commits { get; } = new();

    public Bank Bank => _host.Services.GetRequiredService<Bank>();

    public static async Task<IShop> StartAsync(ShopSettings settings)
    {
        var shop = new OwnShop(settings);
        await shop._host.StartAsync();
        return shop;
    }

    public async Task PlaceAsync(string id, OrderPlaced placed)
    {
        await using var scope = _host.Services.CreateAsyncScope();
        if (!await scope.ServiceProvider.GetRequiredService<OrderService>().PlaceAsync(id, placed))
        {
            throw new InvalidOperationException($"{id} was refused");
        }
    }

    /// <summary>Like the template's list, which would read every earlier order too.</summary>
    public async Task<long> CountPaidAsync(string firstId, string lastId)
    {
        await using var scope = _host.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<DbProjections<OrderDb>>().WaitAsync<Order>();
        return await scope.ServiceProvider.GetRequiredService<OrderDb>().Orders
            .LongCountAsync(order => order.Id.CompareTo(firstId) >= 0 && order.Id.CompareTo(lastId) <= 0 && order.Status == "paid");
    }

    public async Task<List<(Order Order, long Version)>> ReadAllAsync()
    {
        await using var scope = _host.Services.CreateAsyncScope();
        return await scope.ServiceProvider.GetRequiredService<OrderDb>().Orders.AsNoTracking()
            .Select(order => ValueTuple.Create(order, EF.Property<long>(order, "SourceVersion"))).ToListAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        SqliteConnection.ClearAllPools();
        _folder.Delete(recursive: true);
    }

    private sealed class CommitListener(CommitNotices commits) : DbTransactionInterceptor
    {
        public override Task TransactionCommittedAsync(
            DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
        {
            commits.Raise();
            return Task.CompletedTask;
        }
    }
}
