using System.Data.Common;
using ActorCluster.Benchmarks.Events;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Server.Nodes;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace ActorCluster.Benchmarks.Orders;

/// <summary>The project template's service, whose handler pays an order itself.</summary>
internal sealed class OwnShop : IShop
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-orders-");
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);
    private OwnBroker? _nodes;
    private IHost _host = null!;
    private DbDataSource _table = null!;

    public CommitNotices Commits { get; } = new();

    /// <summary>As the template is created: the node runs in the application, and the table is in SQLite.</summary>
    public static async Task<IShop> StartEmbeddedAsync(int handlers)
    {
        var shop = new OwnShop();
        var settings = shop._builder.Configuration;
        settings["ActorCluster:DataDirectory"] = Path.Combine(shop._folder.FullName, "data");
        foreach (var (address, port) in new[] { "Client", "Http", "Remoting" }.Zip(FreePorts.Take(3)))
        {
            settings[$"ActorCluster:Members:n1:{address}"] = $"127.0.0.1:{port}";
        }

        var sqlite = $"Data Source={Path.Combine(shop._folder.FullName, "orders.db")}";
        shop._table = SqliteFactory.Instance.CreateDataSource(sqlite);
        shop._builder.Services.AddActorCluster();
        await shop.StartAsync(handlers, db => db.UseSqlite(sqlite));
        return shop;
    }

    /// <summary>The nodes are processes of their own, and the table is in PostgreSQL.</summary>
    public static async Task<IShop> StartRemoteAsync(int handlers, int nodes, string postgres)
    {
        var shop = new OwnShop { _nodes = new(version: null, nodes), _table = NpgsqlDataSource.Create(postgres) };
        await shop._nodes.StartAsync();
        shop._builder.Services.AddActorClusterClient(shop._nodes.Endpoints);
        await shop.StartAsync(handlers, db => db.UseNpgsql(postgres));
        return shop;
    }

    public Task PlaceAsync(string id, OrderPlaced placed) =>
        _host.Services.GetRequiredService<IAggregateStore<Order>>().UpdateAsync(id, order => order is null ? [placed] : []);

    public async Task<long> CountPaidAsync(string firstId, string lastId)
    {
        await using var query = _table.CreateCommand(
            $"""SELECT count(*) FROM "Orders" WHERE "Id" BETWEEN '{firstId}' AND '{lastId}' AND "Status" = 'paid'""");
        return (long)(await query.ExecuteScalarAsync())!;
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
        await _table.DisposeAsync();
        await (_nodes?.DisposeAsync() ?? ValueTask.CompletedTask);
        SqliteConnection.ClearAllPools();
        _folder.Delete(recursive: true);
    }

    private async Task StartAsync(int handlers, Action<DbContextOptionsBuilder> useDatabase)
    {
        var listener = new CommitListener(Commits);
        _builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
        _builder.Services.AddAggregate<Order>();
        _builder.Services.AddConsumer<Pay>("payments", consumer => consumer.Concurrency = handlers);
        _builder.Services.AddDbContext<OrderDb>(db => useDatabase(db.AddInterceptors(listener)));
        _builder.Services.AddAggregateTables<OrderDb>();
        _host = _builder.Build();
        await using var scope = _host.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<OrderDb>().Database.EnsureCreatedAsync();
        await _host.StartAsync();
    }

    private sealed class Pay(IAggregateStore<Order> orders) : ITopicHandler<OrderPlaced>
    {
        public async Task HandleAsync(TopicEvent<OrderPlaced> placed, CancellationToken stop)
        {
            var order = await orders.LoadAsync(placed.Key, stop);
            if (order.State?.Status == "placed")
            {
                placed.Commit.Append(order, new OrderPaid());
            }
        }
    }

    private sealed class OrderDb(DbContextOptions<OrderDb> options) : DbContext(options)
    {
        public DbSet<Order> Orders => Set<Order>();

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Order>();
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
