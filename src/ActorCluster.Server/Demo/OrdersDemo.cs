using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Demo;

/// <summary>
/// The demo: orders as sagas over three services, with cards that are declined, a payment service that dies for a while, and a leader that
/// is killed in the middle. At the end every book must agree with every other.
/// </summary>
internal sealed class OrdersDemo(int orders, ClusterProcesses cluster, ClusterCalls client, IReadOnlyList<DemoServiceProcess> services)
{
    private const int Parallel = 8;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(120);

    // Orders from the middle on wait until the payment service is back, the last third until the leader is dead: there is work at each blow.
    private readonly TaskCompletionSource paymentBack = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource leaderDead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SagasClient _sagas = new(client);
    private int placed;
    private long openingsOfTheKilled;

    /// <summary>Runs the demo; 0 only if everything adds up.</summary>
    public static async Task<int> RunAsync(int orders, bool verbose, CancellationToken cancellation)
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        bound.CancelAfter(Bound);
        var folder = Directory.CreateTempSubdirectory("actorcluster-demo-").FullName;
        var services = new List<DemoServiceProcess>();
        try
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            var ports = FreePorts.Take(3);
            string[] names = [DemoService.Stock, DemoService.Payment, DemoService.Shipping];
            Stdio.Out.WriteLine("Starting the services stock, payment and shipping, and a cluster of three nodes.");
            foreach (var (name, port) in names.Zip(ports))
            {
                var service = new DemoServiceProcess(name, folder, port, http);
                await service.StartAsync(bound.Token);
                services.Add(service);
            }

            var layout = ClusterLayout.OnFreePorts(3, Path.Combine(folder, "data"), DemoFiles.Write(folder, services));
            layout.BypassesProxy = true;
            var lines = new NodeLines(layout.Nodes);
            await using var cluster = ClusterProcesses.Start(layout, restart: true, fresh: false, verbose ? lines.Print : (_, _) => { });
            await Readiness.WhenAllServeAsync(cluster).WaitAsync(bound.Token);
            using var client = ClusterCalls.Probing([.. layout.Nodes.Select(node => node.Client)]);
            return await new OrdersDemo(orders, cluster, client with { RetryFor = Bound }, services).PlayAsync(bound.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new ActorClusterException(ErrorCodes.Unavailable, $"the demo did not come to its end within {Bound.TotalSeconds} s");
        }
        finally
        {
            foreach (var service in services) await service.DisposeAsync();
            DiskNames.DeleteFolder(folder);
        }
    }

    private async Task<int> PlayAsync(CancellationToken cancellation)
    {
        Stdio.Out.WriteLine($"Placing {orders} orders.");
        var trouble = TroubleAsync(cancellation);
        await System.Threading.Tasks.Parallel.ForEachAsync(
            Enumerable.Range(1, orders), new ParallelOptions { MaxDegreeOfParallelism = Parallel, CancellationToken = cancellation }, PlaceAsync);
        await trouble;
        Stdio.Out.WriteLine("All orders are placed; waiting for the last sagas and projections.");
        await WhenAsync(
            async () => await HasNoneAsync(SagaStatus.Running, cancellation) && await HasNoneAsync(SagaStatus.Compensating, cancellation),
            cancellation);
        var books = new DemoBooks(orders, cluster, client, services);
        await WhenAsync(() => books.AreProjectedAsync(cancellation), cancellation);
        return await books.CloseAsync(openingsOfTheKilled + await OpeningsAsync(cancellation), cancellation) ? ExitCodes.Ok : ExitCodes.Failed;
    }

    // The same id again is the same order, so placing is repeated until it is acknowledged.
    private async ValueTask PlaceAsync(int order, CancellationToken cancellation)
    {
        if (order > orders / 2) await paymentBack.Task.WaitAsync(cancellation);
        if (order > orders * 2 / 3) await leaderDead.Task.WaitAsync(cancellation);
        var input = new { order, quantity = DemoBooks.Quantity(order), amount = DemoBooks.Amount(order) };
        await _sagas.StartAsync("order", input, $"order-{order}", cancellation);
        Interlocked.Increment(ref placed);
        await Task.Delay(Pause, cancellation);
    }

    private async Task TroubleAsync(CancellationToken cancellation)
    {
        var payment = services.Single(service => service.Name == DemoService.Payment);
        await WhenAsync(() => Task.FromResult(placed >= orders * 2 / 10), cancellation);
        Stdio.Out.WriteLine($"{placed} orders are placed: the payment service dies.");
        await payment.KillAsync();
        await WhenAsync(async () => await OpeningsAsync(cancellation) > 0, cancellation);
        Stdio.Out.WriteLine("Its circuit breaker is open; the payment service comes back.");
        await payment.StartAsync(cancellation);
        paymentBack.SetResult();
        await WhenAsync(() => Task.FromResult(placed >= orders * 6 / 10), cancellation);
        var leader = await LeaderAsync(cancellation);
        Stdio.Out.WriteLine($"{placed} orders are placed: kill -9 {leader.Pid}, the leader {leader.Name}.");
        openingsOfTheKilled = await OpeningsAsync(leader, cancellation);
        using var process = Process.GetProcessById(leader.Pid);
        process.Kill();
        await process.WaitForExitAsync(cancellation);
        leaderDead.SetResult();
    }

    private async Task<RunningNode> LeaderAsync(CancellationToken cancellation)
    {
        while (true)
        {
            foreach (var node in cluster.Nodes)
            {
                if (await StatusAsync(node, cancellation) is { } status && status.GetProperty("role").GetString() == "leader") return node;
            }

            await Task.Delay(Pause, cancellation);
        }
    }

    private async Task<long> OpeningsAsync(CancellationToken cancellation)
    {
        var openings = await Task.WhenAll(cluster.Nodes.Select(node => OpeningsAsync(node, cancellation)));
        return openings.Sum();
    }

    private static async Task<long> OpeningsAsync(RunningNode node, CancellationToken cancellation) =>
        await StatusAsync(node, cancellation) is { } status
            ? status.GetProperty("breakers").EnumerateArray().Sum(breaker => breaker.GetProperty("openings").GetInt64())
            : 0;

    private static async Task<JsonElement?> StatusAsync(RunningNode node, CancellationToken cancellation)
    {
        using var own = ClusterCalls.Probing([node.Client]);

        // Null while it is being killed or comes back.
        return await own.TryAsync<JsonElement?>(async calls => await calls.GetAsync("/status", cancellation));
    }

    private async Task<bool> HasNoneAsync(SagaStatus status, CancellationToken cancellation) =>
        !await _sagas.ListAsync(status, cancellation).AnyAsync(cancellation);

    private static async Task WhenAsync(Func<Task<bool>> condition, CancellationToken cancellation)
    {
        while (!await condition()) await Task.Delay(Pause, cancellation);
    }
}
