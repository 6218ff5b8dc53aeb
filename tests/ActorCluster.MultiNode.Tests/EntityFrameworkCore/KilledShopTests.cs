using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Tests.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.EntityFrameworkCore;

/// <summary>Orders pass outbox, consumer, outbox and projection while the applications and the leaders are killed with kill -9.</summary>
[Collection(nameof(RunsAlone))]
public sealed class KilledShopTests(ITestOutputHelper output) : IDisposable
{
    private const int Rounds = 9;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-ef-");
    private readonly Process?[] _applications = new Process?[OrdersApplication.Instances];
    private readonly ConcurrentQueue<string> _lines = new();

    [Fact]
    [Long]
    public Task Each_order_counts_once_in_SQLite() => RunAsync($"Data Source={Path.Combine(_folder.FullName, "shop.db")}");

    [FactNeeding("postgres")]
    [Long]
    public async Task Each_order_counts_once_in_PostgreSQL()
    {
        using var server = new PostgresServer();
        await RunAsync($"{server.NewDatabase()};Pooling=true;Maximum Pool Size=24");
    }

    public void Dispose()
    {
        Array.ForEach(_applications, Kill);
        output.WriteLine(string.Join('\n', _lines.Where(line => !line.TrimStart().StartsWith("at ")).TakeLast(200)));
        _folder.Delete(recursive: true);
    }

    private static void Kill(Process? application)
    {
        application?.Kill();
        application?.WaitForExit();
        application?.Dispose();
    }

    private async Task RunAsync(string connection)
    {
        await using var cluster = await LocalCluster.StartAsync();
        var endpoints = string.Join(',', cluster.Nodes.Select(node => node.Client));
        await using var services = ShopDb.AddTo(new ServiceCollection(), connection).BuildServiceProvider();
        await using var db = services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContext();
        await db.Database.EnsureCreatedAsync();
        Restart(0, endpoints, connection);
        Restart(1, endpoints, connection);

        for (var round = 1; round <= Rounds; round++)
        {
            await WaitForAsync("billed", round * OrdersApplication.Orders / (Rounds + 1), () => db.Invoices.CountAsync());
            if (round % 3 == 0)
            {
                await LocalCluster.KillAsync(await cluster.LeaderAsync());
            }
            else
            {
                Restart((round % 3) - 1, endpoints, connection);
            }
        }

        await WaitForAsync("projected", OrdersApplication.Orders, () => db.Sales.SumAsync(sales => sales.Orders));
        using var client = new ActorClusterClient(endpoints);
        await Eventually.HoldsAsync("nothing is in flight", async () =>
            await client.Topics.GetGroupAsync("orders", "billing") is { Lag: 0 } && await db.CountAsync("ActorClusterOutbox") == 0);
        await AssertEachCountsOnceAsync(client, db);
    }

    private static async Task AssertEachCountsOnceAsync(ActorClusterClient client, ShopDb db)
    {
        var expected = OrdersApplication.AllOrders.OrderBy(order => order.Customer).ToList();
        foreach (var topic in new[] { "orders", "bills" })
        {
            // The sort is stable, so this also compares the order within each key.
            var published = await client.Topics.ReadAsync(topic).Select(each => each.DataAs<Order>()!).ToListAsync();
            Assert.Equal(expected, published.OrderBy(order => order.Customer));
        }

        var invoiced = await db.Invoices.Select(invoice => invoice.OrderId).ToListAsync();
        Assert.Equal(expected.Select(order => order.Id).Order(), invoiced.Order());
        Assert.Equal(
            expected.GroupBy(order => order.Customer).Select(orders => (orders.Key, orders.Count(), orders.Sum(each => (long)each.Total))),
            (await db.Sales.AsNoTracking().ToListAsync()).OrderBy(row => row.Id).Select(row => (row.Id, row.Orders, row.Total)));
    }

    /// <summary>Fails when progress stops, however slow the machine is.</summary>
    private async Task WaitForAsync(string what, int target, Func<Task<int>> count)
    {
        for (var seen = await count(); seen < target; seen = await count())
        {
            await Eventually.GetAsync($"more than {seen} orders are {what}", async () => await count() > seen ? what : null, everyMs: 200);
        }

        _lines.Enqueue($"{DateTime.Now:HH:mm:ss} {target} orders are {what}");
    }

    private void Restart(int instance, string endpoints, string connection)
    {
        Kill(_applications[instance]);
        string[] arguments = [typeof(OrdersApplication).Assembly.Location, OrdersApplication.Command, endpoints, connection, $"{instance}"];
        var application = _applications[instance] = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        application.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        application.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        application.BeginOutputReadLine();
        application.BeginErrorReadLine();
    }
}
