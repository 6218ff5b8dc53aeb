using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using ActorCluster.MultiNode.Tests.Faults;

namespace ActorCluster.Benchmarks;

/// <summary><c>steady</c>: orders at a fixed rate, with retention. Memory, files and latency must level off.</summary>
internal static class SteadyCommand
{
    private const string Bounds = "actorcluster { keys.keep-revisions = 10000, sagas.keep-ended = 1m }";

    public static Command Create()
    {
        var minutes = new Option<int>("--minutes") { Description = "How long", DefaultValueFactory = _ => 120 };
        var rate = new Option<int>("--rate") { Description = "Orders a second", DefaultValueFactory = _ => 100 };
        var command = new Command("steady", "Shows memory, files and latency under a steady load, minute by minute") { minutes, rate };
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetValue(minutes), parsed.GetValue(rate), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(int minutes, int rate, CancellationToken cancellation)
    {
        await using var cluster = await FaultCluster.StartAsync(settings: OrderLoad.Settings + Bounds);
        for (var minute = 1; minute <= minutes; minute++)
        {
            using var orders = await OrderLoad.StartAsync(cluster, minute, rate);
            await Task.Delay(TimeSpan.FromMinutes(1), cancellation);
            if (await orders.StopAndJudgeAsync() is { } broken)
            {
                Console.WriteLine($"{cluster.Log}\n{broken}");
                return 1;
            }

            var ms = orders.Times.Order().ToList();
            Console.WriteLine($"{minute} min: {orders.Count} orders, p50 {ms[ms.Count / 2]:F1} ms, p99 {ms[ms.Count * 99 / 100]:F1} ms, "
                + $"memory {Megabytes(cluster, MemoryOf)} MB, of which data {Megabytes(cluster, DataOf)} MB, "
                + $"files {Megabytes(cluster, FilesOf)} MB");
        }

        return 0;
    }

    private static string Megabytes(FaultCluster cluster, Func<FaultNode, long> bytes) =>
        string.Join(" / ", cluster.Nodes.Select(node => bytes(node) / 1_000_000));

    private static long MemoryOf(FaultNode node)
    {
        using var process = Process.GetProcessById(node.ProcessId);
        return process.WorkingSet64;
    }

    /// <summary>On Linux without code, of which .NET compiles more for as long as rare methods reach their count of calls.</summary>
    private static long DataOf(FaultNode node)
    {
        if (!OperatingSystem.IsLinux())
        {
            return MemoryOf(node);
        }

        var line = File.ReadLines($"/proc/{node.ProcessId}/status").First(line => line.StartsWith("RssAnon:", StringComparison.Ordinal));
        return 1024 * long.Parse(string.Concat(line.Where(char.IsAsciiDigit)), CultureInfo.InvariantCulture);
    }

    private static long FilesOf(FaultNode node) =>
        new DirectoryInfo(node.DataFolder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
}
