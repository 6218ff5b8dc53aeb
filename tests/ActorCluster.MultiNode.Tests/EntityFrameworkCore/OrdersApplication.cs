using System.Data.Common;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Tests.EntityFrameworkCore;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.MultiNode.Tests.EntityFrameworkCore;

/// <summary>
/// A process of a shop: it places its share of the orders through the outbox, bills orders through the inbox and the outbox, and projects
/// the bills. A customer's orders have rising totals.
/// </summary>
internal static class OrdersApplication
{
    public const string Command = "orders";
    public const int Instances = 2;
    public const int Orders = 10_000;

    private const int Customers = 100;
    private const int OrdersPerSave = 10;

    /// <summary>Writers wait for the consumers, so that all stages are at work whenever a process is killed.</summary>
    private const int MaxUnbilled = 1000;

    public static IEnumerable<Order> AllOrders =>
        Enumerable.Range(0, Orders).Select(number => new Order($"{number}", $"c{number % Customers}", number));

    /// <summary>Runs until it is killed, or the test's process closes its input.</summary>
    public static async Task<int> RunAsync(string endpoints, string connection, int instance)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("orders");
        builder.Logging.AddSimpleConsole(console => console.TimestampFormat = "HH:mm:ss ").SetMinimumLevel(LogLevel.Warning);
        ShopDb.AddTo(builder.Services, connection).AddActorClusterClient(endpoints)
            .AddOutbox<ShopDb>()
            .AddInbox<ShopDb>()
            .AddDbProjection<ShopDb, SalesProjection>("sales", "bills")
            .AddConsumer<Billing>("orders", "billing", consumer =>
            {
                consumer.Concurrency = 16;
                consumer.Group = new() { RedeliverAfterMs = 3000, SessionTimeoutMs = 2000, BackoffMs = 100, MaxAttempts = 0 };
            });
        builder.Services.ConfigureDbContext<ShopDb>(options => options.AddInterceptors(new QuickSqlite()));
        using var host = builder.Build();
        await host.StartAsync();
        var orphaned = Task.Run(Console.In.ReadToEnd);
        await await Task.WhenAny(PlaceAsync(host.Services, instance), orphaned);
        await orphaned;
        return 0;
    }

    private static async Task PlaceAsync(IServiceProvider services, int instance)
    {
        var outbox = services.GetRequiredService<Outbox<ShopDb>>();
        await using var db = services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContext();
        var placed = await db.Orders.Select(order => order.Id).ToHashSetAsync();
        var own = AllOrders.Where(order => order.Total % Instances == instance && !placed.Contains(order.Id));
        foreach (var orders in own.Chunk(OrdersPerSave))
        {
            await Eventually.HoldsAsync("billing keeps up", async () => orders[0].Total - await db.Invoices.CountAsync() < MaxUnbilled);
            foreach (var order in orders)
            {
                db.Add(order);
                outbox.Publish(db, "orders", NewEvent.Of("placed", order.Customer, order));
            }

            await db.SaveChangesAsync();
            db.ChangeTracker.Clear();
        }
    }

    /// <summary>The driver alone sleeps for 150 ms when the file is locked. A killed process loses no write without a flush.</summary>
    private sealed class QuickSqlite : DbConnectionInterceptor
    {
        public override Task ConnectionOpenedAsync(DbConnection connection, ConnectionEndEventData eventData, CancellationToken token)
        {
            if (connection is SqliteConnection sqlite)
            {
                using var command = new SqliteCommand("PRAGMA busy_timeout = 30000; PRAGMA synchronous = OFF", sqlite);
                command.ExecuteNonQuery();
            }

            return Task.CompletedTask;
        }
    }

    private sealed class Billing(ShopDb db, Inbox<ShopDb> inbox, Outbox<ShopDb> outbox) : ITopicHandler<Order>
    {
        [HandlesEventType("placed")]
        public Task HandleAsync(TopicEvent<Order> received, CancellationToken cancellationToken) =>
            inbox.HandleOnceAsync(db, "billing", received, () =>
            {
                db.Add(new Invoice(received.Data.Id));
                outbox.Publish(db, "bills", NewEvent.Of("billed", received.Key, received.Data));
                return Task.CompletedTask;
            }, cancellationToken);
    }
}
