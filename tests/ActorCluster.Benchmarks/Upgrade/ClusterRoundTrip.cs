using ActorCluster.MultiNode.Tests.Faults;

namespace ActorCluster.Benchmarks.Upgrade;

/// <summary>
/// Three nodes of the previous release become nodes of this build and return, one at a time, under the loads of <c>chaos</c>. The release's
/// template runs beside them. While all nodes are updated and hold the format, its updated build runs too, and is then killed. In each mix
/// of releases every node is killed once, so that both releases send and receive snapshots and large batches of events.
/// </summary>
internal sealed class ClusterRoundTrip(FaultCluster cluster, ShopLoad shop)
{
    private const int OrdersOfBothBuilds = 100;

    private readonly BulkLoad _bulk = new(cluster);
    private int _rounds;

    public static async Task<int> RunAsync(string program, TemplateBuilds builds)
    {
        await using var cluster = await FaultCluster.LayOutAsync(settings: ChaosCommand.Settings + ChaosCommand.ShortHold);
        foreach (var node in cluster.Nodes)
        {
            node.Program = program;
            node.Start();
        }

        await cluster.WhenServingAsync();
        var bank = builds.NewFolder("cluster-bank");
        await using var released = await TemplateInstance.ConnectAsync(builds.Released, builds.NewFolder("a"), bank, cluster.Endpoints);
        var shop = new ShopLoad(bank);
        var trip = new ClusterRoundTrip(cluster, shop);

        // The released service has moved the data to its format, so the hold matters only to updated nodes.
        foreach (var node in cluster.Nodes)
        {
            await File.AppendAllTextAsync(node.SettingsFile, "\nactorcluster.hold-log-format = on\n");
        }

        if (!await trip.ReplaceAllAsync(program: null, released))
        {
            return 1;
        }

        await using (var updated = await TemplateInstance.ConnectAsync(builds.Updated, builds.NewFolder("b"), bank, cluster.Endpoints))
        {
            shop.Start(released, updated);
            await shop.WhenPlacedAsync(OrdersOfBothBuilds);
            await shop.StopAsync();
            await shop.JudgeAsync(cluster.Endpoints, released, updated);
            shop.Start(updated);
            await shop.WhenPlacedAsync(OrdersOfBothBuilds);
            await updated.KillAsync();
            await shop.StopAsync();
            Console.WriteLine($"both builds of the template have run; the updated one is killed with {shop.InFlight} payments in flight");
        }

        return await trip.ReplaceAllAsync(program, released) ? 0 : 1;
    }

    /// <returns>False if a promise was broken.</returns>
    private async Task<bool> ReplaceAllAsync(string? program, TemplateInstance template)
    {
        foreach (var node in cluster.Nodes)
        {
            shop.Start(template);
            if (await ReplaceAsync(node, program, _rounds++) is { } broken)
            {
                Console.WriteLine($"{cluster.Log}\n{broken}");
                return false;
            }

            await shop.JudgeAsync(cluster.Endpoints, template);
            Console.WriteLine($"      the template's {shop.Count} orders so far are settled; every promise was kept");
        }

        return true;
    }

    /// <param name="replaced">The node that changes its release.</param>
    /// <param name="program">Null for this build.</param>
    /// <param name="round">Another number for each call.</param>
    /// <returns>A broken promise, or null.</returns>
    private async Task<string?> ReplaceAsync(FaultNode replaced, string? program, int round)
    {
        using var orders = await OrderLoad.StartAsync(cluster, round);
        var keys = Workload.Start(cluster);
        var side = SideLoad.Start(cluster, round);
        await Task.WhenAll(keys.WhenWritingAsync(200), keys.WhenLibraryWritesAsync());
        replaced.Program = program;
        await RestartAsync(replaced, replaced.StopAsync(), keys);
        var failed = keys.Errors.Count;
        keys.Errors.Take(3).ToList().ForEach(error => Console.WriteLine($"      {error}"));
        foreach (var node in cluster.Nodes)
        {
            await RestartAsync(node, node.KillAsync(), keys);
        }

        await shop.StopAsync();
        if ((await keys.StopAndJudgeAsync() ?? await side.StopAndJudgeAsync() ?? await orders.StopAndJudgeAsync()) is { } broken)
        {
            return broken;
        }

        await _bulk.PublishAsync();
        await _bulk.AssertStoredAsync();
        Console.WriteLine($"{replaced.Name}: {failed} requests for keys failed in its {(program is null ? "upgrade" : "rollback")}; "
            + $"{keys.Count + side.Count} operations, {orders.Count} orders, {_bulk.Count} large events, "
            + $"{cluster.SnapshotsReceived} snapshots sent so far");
        return null;
    }

    private async Task RestartAsync(FaultNode node, Task ending, Workload keys)
    {
        await ending;
        await _bulk.PublishAsync();
        await Task.WhenAll(keys.WhenWritingAsync(200), keys.WhenLibraryWritesAsync());
        node.Start();
        await cluster.WhenServingAsync();
    }
}
