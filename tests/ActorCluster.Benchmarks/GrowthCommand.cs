using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Benchmarks.Comparing;
using ActorCluster.TemplateShop.Growth;

namespace ActorCluster.Benchmarks;

/// <summary><c>growth</c>: what ten times the work costs a workflow, what waiters cost a write, and a worker's memory.</summary>
internal static class GrowthCommand
{
    private static readonly string[] Jobs = [.. GrowingWorkflows.Jobs.Select(job => job.Name), GrowthLoad.Waiters, GrowthLoad.Memory];

    private static readonly Option<string[]> Only = new("--only")
    {
        Description = "The jobs",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => Jobs,
    };

    private static readonly Option<int[]> Workers = new("--workers")
    {
        Description = "The growing jobs run with each of these numbers",
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => [1, 2],
    };

    private static readonly Option<DirectoryInfo?> Baseline = new("--baseline") { Description = "Another checkout, for the waiters" };

    public static Command Create()
    {
        Only.AcceptOnlyFromAmong(Jobs);
        var command = new Command("growth", "Runs workflows at two sizes, a stream with 1,000 waiters, and 10,000 long instances")
        {
            Only, Workers, Baseline,
        };
        command.SetAction(async (parsed, _) =>
        {
            var jobs = parsed.GetValue(Only)!;
            await PrintGrowthAsync([.. GrowingWorkflows.Jobs.Where(job => jobs.Contains(job.Name))], parsed.GetValue(Workers)!);
            if (jobs.Contains(GrowthLoad.Waiters))
            {
                await PrintWaitersAsync(parsed.GetValue(Baseline) is { } other ? [Build.Current, Build.Of(other)] : [Build.Current]);
            }

            if (jobs.Contains(GrowthLoad.Memory))
            {
                var megabytes = (await RunAsync<double>(Build.Current, workers: 1, [GrowthLoad.Memory]))[0];
                Console.WriteLine($"{GrowthLoad.LongInstances:N0} long instances add {megabytes:N0} MB to the heap of the node and worker");
            }
        });
        return command;
    }

    private static async Task PrintGrowthAsync(List<(string Name, int Size)> jobs, int[] workerCounts)
    {
        if (jobs.Count == 0)
        {
            return;
        }

        Console.WriteLine("| Job | Workers | N | Processor ms at N; 10 N | Ratio | MB allocated at N; 10 N | Ratio | Seconds at 10 N |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        foreach (var workers in workerCounts)
        {
            foreach (var (job, costs) in jobs.Zip(await RunAsync<Cost[]>(Build.Current, workers, jobs.Select(job => job.Name))))
            {
                var (small, large) = (costs[0], costs[1]);
                Console.WriteLine($"| {job.Name} | {workers} | {job.Size} "
                    + $"| {small.ProcessorMs:N0}; {large.ProcessorMs:N0} | {large.ProcessorMs / small.ProcessorMs:F1} "
                    + $"| {small.Megabytes:N0}; {large.Megabytes:N0} | {large.Megabytes / small.Megabytes:F1} | {large.Seconds:F1} |");
            }
        }
    }

    private static async Task PrintWaitersAsync(Build[] builds)
    {
        foreach (var build in builds)
        {
            var cost = (await RunAsync<Cost>(build, workers: 1, [GrowthLoad.Waiters]))[0];
            Console.WriteLine($"A write to a stream with {GrowthLoad.WaiterCount:N0} waiters, {build.Name}: "
                + $"{cost.ProcessorMs:N0} ms of processor time, {cost.Megabytes:F1} MB allocated");
        }
    }

    /// <summary>Each method is compiled once, with optimizations. Otherwise the compiler's work would hide a small job's.</summary>
    private static async Task<List<T>> RunAsync<T>(Build build, int workers, IEnumerable<string> jobs)
    {
        var start = new ProcessStartInfo("dotnet", [build.Shop, GrowthLoad.Command, $"{workers}", .. jobs]);
        start.Environment["DOTNET_TieredCompilation"] = "0";
        var lines = (await Tool.RunAsync(start)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return [.. lines.Select(line => JsonSerializer.Deserialize<T>(line)!)];
    }
}
