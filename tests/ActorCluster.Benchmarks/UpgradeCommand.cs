using System.CommandLine;
using ActorCluster.MultiNode.Tests.Faults;

namespace ActorCluster.Benchmarks;

/// <summary>
/// <c>upgrade</c>: a cluster of another release becomes one of this build, node by node, under the loads of <c>chaos</c>. In each mix of
/// releases every node is killed once, so that both releases send and receive snapshots and large batches of events.
/// </summary>
internal static class UpgradeCommand
{
    public static Command Create()
    {
        var from = new Argument<FileInfo>("program") { Description = "The actorcluster of release 0.9.0 (53e32e0a)" }.AcceptExistingOnly();
        var command = new Command("upgrade", "Upgrades a cluster node by node under load and checks every promise") { from };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(from)!.FullName));
        return command;
    }

    private static async Task<int> RunAsync(string program)
    {
        await using var cluster = await FaultCluster.LayOutAsync(settings: ChaosCommand.Settings + ChaosCommand.ShortHold);
        foreach (var node in cluster.Nodes)
        {
            node.Program = program;
            node.Start();
        }

        await cluster.WhenServingAsync();
        var bulk = new BulkLoad(cluster);
        foreach (var upgraded in cluster.Nodes)
        {
            using var orders = await OrderLoad.StartAsync(cluster, upgraded.Number);
            var (keys, side) = (Workload.Start(cluster), SideLoad.Start(cluster, upgraded.Number));
            await Task.WhenAll(keys.WhenWritingAsync(200), keys.WhenLibraryWritesAsync());
            upgraded.Program = null;
            await RestartAsync(upgraded, upgraded.StopAsync());
            var failed = keys.Errors.Count;
            keys.Errors.Take(3).ToList().ForEach(error => Console.WriteLine($"      {error}"));
            foreach (var node in cluster.Nodes)
            {
                await RestartAsync(node, node.KillAsync());
            }

            if ((await keys.StopAndJudgeAsync() ?? await side.StopAndJudgeAsync() ?? await orders.StopAndJudgeAsync()) is { } broken)
            {
                Console.WriteLine($"{cluster.Log}\n{broken}");
                return 1;
            }

            await bulk.PublishAsync();
            await bulk.AssertStoredAsync();
            Console.WriteLine($"{upgraded.Name}: {failed} requests for keys failed in its upgrade; {keys.Count + side.Count} operations, "
                + $"{orders.Count} orders, {bulk.Count} large events, "
                + $"{cluster.SnapshotsReceived} snapshots sent so far; every promise was kept");

            async Task RestartAsync(FaultNode node, Task ending)
            {
                await ending;
                await bulk.PublishAsync();
                await Task.WhenAll(keys.WhenWritingAsync(200), keys.WhenLibraryWritesAsync());
                node.Start();
                await cluster.WhenServingAsync();
            }
        }

        return 0;
    }
}
