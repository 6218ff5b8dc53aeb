using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Benchmarks.Events;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.TemplateShop;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Benchmarks.Tables;

/// <summary><c>fill</c>: a new instance fills its local file with the template's table.</summary>
internal static class FillCommand
{
    private const int Quarters = 4;

    public static Command Create()
    {
        var rows = new Option<int>("--rows") { Description = "The number of streams", DefaultValueFactory = _ => 1_000_000 };
        var server = new Option<bool>("--server") { Description = "A node process instead of an embedded node" };
        var command = new Command("fill", "Measures the fill of a local file") { rows, server };
        command.SetAction(async (parsed, _) =>
        {
            await using var node = parsed.GetValue(server) ? new OwnBroker(version: null, nodes: 1) : null;
            await (node?.StartAsync() ?? Task.CompletedTask);
            var folder = Directory.CreateTempSubdirectory("actorcluster-fill-");
            try
            {
                await PublishAsync(ApplicationHost.CreateBuilder(node?.Endpoints, folder), parsed.GetValue(rows));
                await FillAsync(ApplicationHost.CreateBuilder(node?.Endpoints, folder), folder, parsed.GetValue(rows));
            }
            finally
            {
                folder.Delete(recursive: true);
            }
        });
        return command;
    }

    private static async Task PublishAsync(HostApplicationBuilder builder, int rows)
    {
        using var host = builder.Build();
        await host.StartAsync();
        var topics = host.Services.GetRequiredService<IActorCluster>().Topics;
        await topics.UpdateAsync("orders", new() { IndexByKey = true });
        foreach (var ids in Enumerable.Range(0, rows).Chunk(1000))
        {
            await topics.PublishAsync("orders", [.. ids.Select(id => NewEvent.For($"{id:D9}", new OrderPlaced("tea", 5)))]);
        }

        await host.StopAsync();
    }

    private static async Task FillAsync(HostApplicationBuilder builder, DirectoryInfo folder, int rows)
    {
        builder.Configuration["ActorClusterService:TablesFolder"] = Path.Combine(folder.FullName, "tables");
        builder.Services.AddActorClusterService("orders");
        builder.Services.AddAggregate<Order>().AddLocalTables<OrderDb>();
        using var host = builder.Build();
        GC.Collect();
        var clock = Stopwatch.StartNew();
        var processorAtStart = Environment.CpuUsage.TotalTime;
        await host.StartAsync();
        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<OrderDb>();

        var (heap, resident) = await WatchMemoryAsync(db, rows);
        await host.Services.GetRequiredService<DbProjections<OrderDb>>().WaitAsync<Order>();

        var processor = Environment.CpuUsage.TotalTime - processorAtStart;
        Console.WriteLine(
            $"{rows:N0} rows in {clock.Elapsed.TotalSeconds:F1} s: {rows / clock.Elapsed.TotalSeconds:N0} a second, and "
            + $"{rows / processor.TotalSeconds:N0} for each processor second of this process");
        Console.WriteLine($"most in each quarter: heap {string.Join(", ", heap)} MB; resident {string.Join(", ", resident)} MB");
        ArgumentOutOfRangeException.ThrowIfNotEqual(await db.Orders.CountAsync(order => order.Status == "placed"), rows);
        await host.StopAsync();
    }

    /// <summary>Each row is written once, so SQLite's last row number counts the rows without a scan.</summary>
    private static async Task<(long[] HeapMb, long[] ResidentMb)> WatchMemoryAsync(OrderDb db, int rows)
    {
        var heap = new long[Quarters];
        var resident = new long[Quarters];
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        for (var filled = 0L; filled < rows && await timer.WaitForNextTickAsync();)
        {
            filled = await db.Database.SqlQuery<long>($"SELECT coalesce(max(rowid), 0) AS Value FROM Orders").SingleAsync();
            var quarter = Math.Min(Quarters * filled / rows, Quarters - 1);
            heap[quarter] = Math.Max(heap[quarter], GC.GetGCMemoryInfo().HeapSizeBytes >> 20);
            resident[quarter] = Math.Max(resident[quarter], Environment.WorkingSet >> 20);
        }

        return (heap, resident);
    }
}
