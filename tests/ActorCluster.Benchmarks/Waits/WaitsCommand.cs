using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.TemplateShop;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Benchmarks.Waits;

/// <summary>
/// <c>workflows waits</c>: the heap of an embedded node and its worker, and the cost of an append, while more and more instances wait. Each
/// waits for a stream of its own, and the appends go to other streams of the same topic.
/// </summary>
internal sealed class WaitsCommand(IActorCluster cluster, DurableTaskClient workflows)
{
    private const int StartsPerCommit = 100;
    private const int StartsPerWave = 2000;
    private const int Appends = 10_000;
    private const int Writers = 16;
    private const int Rounds = 5;

    private int _started;
    private int _appended;

    public static Command Create()
    {
        var size = new Option<int>("--instances") { Description = "The smaller number", DefaultValueFactory = _ => 10_000 };
        var command = new Command("waits", "Heap and appends with instances that wait for a state, and with ten times as many") { size };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(size)));
        return command;
    }

    private static async Task RunAsync(int size)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-waits-");
        var builder = ApplicationHost.CreateBuilder(endpoints: null, folder);
        builder.Services.AddActorClusterService("waits").AddAggregate<Tally>()
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc("wait", context =>
                context.WaitUntilAsync<Tally>(context.InstanceId, tally => tally is not null, TimeSpan.FromDays(30))));
        using (var host = builder.Build())
        {
            await host.StartAsync();
            var run = ActivatorUtilities.CreateInstance<WaitsCommand>(host.Services);
            await run.MeasureAsync(size);
            await run.MeasureAsync(10 * size);
            await host.StopAsync();
        }

        folder.Delete(recursive: true);
    }

    private async Task MeasureAsync(int instances)
    {
        await StartUpToAsync(instances);
        List<double> microseconds = [];
        for (var round = 0; round < Rounds; round++)
        {
            var before = Environment.CpuUsage.TotalTime;
            await Parallel.ForAsync(0, Appends, new ParallelOptions { MaxDegreeOfParallelism = Writers }, async (_, stop) =>
                await AppendAsync($"other-{Interlocked.Increment(ref _appended)}", stop));
            microseconds.Add((Environment.CpuUsage.TotalTime - before).TotalMicroseconds / Appends);
        }

        var heapMb = GC.GetTotalMemory(forceFullCollection: true) / 1e6;
        var clock = Stopwatch.StartNew();
        await AppendAsync($"waits-{instances / 2}", CancellationToken.None);
        var woken = await workflows.WaitForInstanceCompletionAsync($"waits-{instances / 2}");
        Console.WriteLine($"{instances:N0} instances: heap {heapMb:F1} MB; processor time per append "
            + $"{string.Join(", ", microseconds.Select(each => $"{each:F0}"))} µs; "
            + $"one is {woken.RuntimeStatus} {clock.ElapsedMilliseconds} ms after its event");
    }

    /// <summary>Starts in waves, and returns when each instance has begun to wait.</summary>
    private async Task StartUpToAsync(int instances)
    {
        foreach (var wave in Enumerable.Range(_started, instances - _started).Chunk(StartsPerWave))
        {
            await Task.WhenAll(wave.Chunk(StartsPerCommit).Select(numbers => cluster.CommitAsync(
                numbers.Aggregate(new AtomicCommit(), (commit, number) => commit.StartWorkflow("wait", id: $"waits-{number}")))));
            await workflows.WaitForInstanceStartAsync($"waits-{wave[^1]}");
        }

        while (await workflows.CountInstancesAsync(new() { Status = OrchestrationRuntimeStatus.Pending }) > 0)
        {
            await Task.Delay(100);
        }

        _started = instances;
    }

    private Task AppendAsync(string key, CancellationToken stop) =>
        cluster.Streams.Of<Tally>().UpdateAsync(key, tally => Tally.RaiseTo(tally, 1), stop);
}
