using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.TemplateShop.Stock;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;

namespace ActorCluster.TemplateShop.Growth;

/// <summary>An embedded node, and workers that reach it over the network, all in this process. Each result is a line of JSON.</summary>
internal sealed class GrowthLoad : IAsyncDisposable
{
    public const string Command = "growth";
    public const string Waiters = "waiters";
    public const string Memory = "memory";
    public const int WaiterCount = 1000;
    public const int LongInstances = 10_000;

    private const int Rounds = 3;
    private const int Writes = 10;
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(700);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-growth-");
    private readonly GrowingWorkflows _workflows = new();
    private readonly Stack<IHost> _hosts = [];

    private DurableTaskClient Client => _hosts.Peek().Services.GetRequiredService<DurableTaskClient>();

    /// <param name="workers">How many.</param>
    /// <param name="jobs">Each prints its costs at two sizes, but <see cref="Waiters"/> a write's, and <see cref="Memory"/> MB.</param>
    public static async Task RunAsync(int workers, IEnumerable<string> jobs)
    {
        var results = Console.Out;
        Console.SetOut(Console.Error);
        await using var load = new GrowthLoad();
        await load.StartAsync(workers);
        foreach (var job in jobs)
        {
            await results.WriteLineAsync(job switch
            {
                Waiters => JsonSerializer.Serialize(await load.MeasureWriteAsync()),
                Memory => JsonSerializer.Serialize(await load.MeasureMemoryAsync()),
                _ => JsonSerializer.Serialize(await load.MeasureGrowthAsync(job)),
            });
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private static string FreeAddress()
    {
        using var listener = new TcpListener(IPAddress.Loopback, port: 0);
        listener.Start();
        return $"{listener.LocalEndpoint}";
    }

    private static Task EachAsync(int count, Func<Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (_, _) => await call());

    private static Cost MedianOf(List<Cost> costs) => costs.OrderBy(cost => cost.ProcessorMs).ElementAt(costs.Count / 2);

    private async Task StartAsync(int workers)
    {
        var address = FreeAddress();
        var node = ApplicationHost.CreateBuilder(endpoints: null, _folder);
        node.Configuration["ActorCluster:Members:n1:Client"] = address;
        _hosts.Push(node.Build());
        await _hosts.Peek().StartAsync();
        for (var i = 0; i < workers; i++)
        {
            var worker = ApplicationHost.CreateBuilder(address, _folder);
            worker.Logging.AddFilter("ActorCluster.Service", LogLevel.Error); // It does not run all classes of this assembly.
            worker.Services.AddActorClusterService("growth");
            worker.Services.AddAggregate<StockRecord>().AddWorkflows(_workflows.Register);
            _hosts.Push(worker.Build());
            await _hosts.Peek().StartAsync();
        }
    }

    /// <summary>The medians of alternating runs, after one of the larger size as a warm-up.</summary>
    private async Task<Cost[]> MeasureGrowthAsync(string job)
    {
        var size = GrowingWorkflows.Jobs.Single(each => each.Name == job).Size;
        await RunAsync(job, 10 * size);
        List<Cost> small = [], large = [];
        for (var round = 0; round < Rounds; round++)
        {
            small.Add(await Cost.OfAsync(() => RunAsync(job, size)));
            large.Add(await Cost.OfAsync(() => RunAsync(job, 10 * size)));
        }

        return [MedianOf(small), MedianOf(large)];
    }

    private async Task RunAsync(string job, int size)
    {
        var id = await Client.ScheduleNewOrchestrationInstanceAsync(job, size);
        for (var bid = 0; job == GrowingWorkflows.Signals && bid < size; bid++)
        {
            await Client.RaiseEventAsync(id, GrowingWorkflows.Bid, bid);
            await _workflows.Reached.WaitAsync();
        }

        var end = await Client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true);
        if (end.RuntimeStatus != OrchestrationRuntimeStatus.Completed)
        {
            throw new InvalidOperationException($"'{job}' is {end.RuntimeStatus}: {end.FailureDetails}");
        }
    }

    /// <summary>Each write comes when the waiters have looked at the one before.</summary>
    private async Task<Cost> MeasureWriteAsync()
    {
        var stock = _hosts.Peek().Services.GetRequiredService<IAggregateStore<StockRecord>>();
        await stock.UpdateAsync(GrowingWorkflows.HotStream, _ => [new Moved(1)]);
        await LookAfterAsync(() => EachAsync(WaiterCount, () => Client.ScheduleNewOrchestrationInstanceAsync(GrowingWorkflows.Waiter)));
        List<Cost> costs = [];
        for (var write = 0; write < Writes; write++)
        {
            costs.Add(await Cost.OfAsync(() => LookAfterAsync(() => stock.UpdateAsync(GrowingWorkflows.HotStream, _ => [new Moved(1)]))));
        }

        return MedianOf(costs[(Writes / 2)..]);
    }

    private async Task LookAfterAsync(Func<Task> cause)
    {
        var expected = _workflows.Looks + WaiterCount;
        await cause();
        for (var seen = -1L; seen < expected || seen != _workflows.Looks; await Task.Delay(Quiet))
        {
            seen = _workflows.Looks;
        }
    }

    /// <summary>By how many MB the process's heap grows.</summary>
    private async Task<double> MeasureMemoryAsync()
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        await EachAsync(LongInstances, async () =>
        {
            await Client.ScheduleNewOrchestrationInstanceAsync(GrowingWorkflows.LongLived);
            await _workflows.Reached.WaitAsync();
        });
        return (GC.GetTotalMemory(forceFullCollection: true) - before) / 1e6;
    }
}
