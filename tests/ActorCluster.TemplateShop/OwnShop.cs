using System.Data.Common;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.DurableTask.Worker;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Logging;

namespace ActorCluster.TemplateShop;

/// <summary>The project template's service. Each request has a scope, as behind its endpoints.</summary>
internal sealed class OwnShop : IShop
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-orders-");
    private readonly IHost _host;

    private OwnShop(ShopSettings settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
        AddCluster(builder, settings.Endpoints);
        AddService(builder.Services, settings);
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

    private void AddCluster(HostApplicationBuilder builder, string? endpoints)
    {
        if (endpoints is not null)
        {
            builder.Services.AddActorClusterClient(endpoints);
            return;
        }

        builder.Configuration["ActorCluster:DataDirectory"] = Path.Combine(_folder.FullName, "data");
        foreach (var address in new[] { "Client", "Http", "Remoting" })
        {
            builder.Configuration[$"ActorCluster:Members:n1:{address}"] = "127.0.0.1:0";
        }

        builder.Services.AddActorCluster();
    }

    private void AddService(IServiceCollection services, ShopSettings settings)
    {
        HandlerConcurrency.Requested = settings.Handlers;
        services.AddOrders($"Data Source={Path.Combine(_folder.FullName, "orders.db")}");
        if (HandlerConcurrency.Registered is null)
        {
            throw new InvalidOperationException($"the template has registered no consumer through {nameof(HandlerConcurrency)}");
        }

#if !BASELINE
        services.AddSingleton(SlowBank.With(settings.BankLatency));
#endif
        if (settings.Charges is { } charges)
        {
            services.Configure<DurableTaskWorkerOptions>(worker => worker.Concurrency.MaximumConcurrentActivityWorkItems = charges);
        }

        if (settings.Postgres is { } postgres)
        {
            var useSqlite = services.First(service => service.ServiceType == typeof(IDbContextOptionsConfiguration<OrderDb>));
            services.Remove(useSqlite);
            services.ConfigureDbContext<OrderDb>(db => db.UseNpgsql(postgres));
        }

        var listener = new CommitListener(Commits);
        services.ConfigureDbContext<OrderDb>(db => db.AddInterceptors(listener));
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
