using System.Diagnostics;
using ActorCluster.Benchmarks.Events;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Benchmarks.Tables;

/// <summary>Fills a large table, has it checked as after a deployment, and rebuilds it. Orders and queries go on meanwhile.</summary>
internal sealed class LargeTable(string name, OwnTable table, int rows)
{
    private int _orders;

    public async Task RunAsync(bool checks, bool rebuilds)
    {
        var clock = Stopwatch.StartNew();
        var topics = table.Services.GetRequiredService<IActorCluster>().Topics;
        await topics.UpdateAsync("orders", new() { IndexByKey = true });
        foreach (var ids in Enumerable.Range(0, rows).Chunk(1000))
        {
            await topics.PublishAsync("orders", [.. ids.Select(id => NewEvent.For($"{id:D9}", new OrderPlaced("tea", 5)))]);
        }

        await table.CatchUpAsync();
        Console.WriteLine($"{name}: {rows:N0} streams and their rows took {clock.Elapsed.TotalSeconds:F0} s");
        if (checks)
        {
            await MeasureAsync("check after a deployment", DeployAsync);
        }

        if (rebuilds)
        {
            // Every row is wrong, so every row is written.
            await table.UseAsync(db => db.Database.ExecuteSqlRawAsync("""UPDATE "Orders" SET "Status" = 'wrong'"""));
            await MeasureAsync("rebuild", () => table.Tables.RebuildAsync<Order>());
        }

        var right = await table.UseAsync(db => db.Orders.CountAsync(order => order.Status == "placed"));
        ArgumentOutOfRangeException.ThrowIfNotEqual(right, rows + _orders);
    }

    /// <summary>A table's owner names the build that has written the rows.</summary>
    private Task DeployAsync()
    {
        var other = Guid.NewGuid();
        return table.UseAsync(db => db.Set<ProjectionRow>().Where(row => row.Name == "table:Orders")
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, other)));
    }

    private async Task MeasureAsync(string what, Func<Task> start)
    {
        var clock = Stopwatch.StartNew();
        await start();
        List<double> queries = [];
        var heapByQuarter = new long[4];
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        do
        {
            queries.Add(await OrderAndQueryAsync());
            if (await ShareCheckedAsync() is { } share)
            {
                var quarter = Math.Min((int)(4 * share), 3);
                heapByQuarter[quarter] = Math.Max(heapByQuarter[quarter], GC.GetGCMemoryInfo().HeapSizeBytes >> 20);
            }
        }
        while (await ShareCheckedAsync() is not null && await timer.WaitForNextTickAsync());

        await table.CatchUpAsync();
        Console.WriteLine(
            $"{name}: {what}: {clock.Elapsed.TotalSeconds:F1} s; largest heap in each quarter: {string.Join(", ", heapByQuarter)} MB; "
            + $"an order, its wait and its query meanwhile: {EventsCommand.Percentiles(queries)}");
    }

    private async Task<double> OrderAndQueryAsync()
    {
        var clock = Stopwatch.StartNew();
        var id = $"new-{++_orders}";
        await table.PlaceAsync(id);
        await table.Tables.WaitAsync<Order>(AcceptedRows.ParkedAndOutdated);
        await table.UseAsync(db => db.Orders.AsNoTracking().SingleAsync(order => order.Id == id));
        return clock.Elapsed.TotalMilliseconds;
    }

    /// <summary>Null once the table is healthy.</summary>
    private async Task<double?> ShareCheckedAsync()
    {
        var report = await table.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        var entry = report.Entries[DbContextServices.HealthCheck];
        return entry.Status == HealthStatus.Healthy ? null : (double)entry.Data["OrderDb/table:Orders/checked"];
    }
}
