using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.MultiNode.Tests.Faults;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Three node processes, and two instances of an application with 50 tenants. Three tenants have a mishap each.</summary>
[Long]
[Collection(nameof(RunsAlone))]
public sealed class ManyTenantsTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Full = "t-full";
    private const string Deleted = "t-deleted";
    private const string Lost = "t-lost";

    /// <summary>One tenant must be asleep when its files are deleted.</summary>
    private const string Settings = "actorcluster.spaces.sleep-after = 6s";

    private readonly ConcurrentQueue<string> _bystanders = new();
    private readonly CancellationTokenSource _done = new();
    private FaultCluster _cluster = null!;
    private TenantApplication _shop = null!;

    private string Endpoints => string.Join(',', _cluster.Nodes.Select(node => node.Client));

    private string Folder => Path.GetDirectoryName(_cluster.Nodes[0].DataFolder)!;

    public async Task InitializeAsync()
    {
        _cluster = await FaultCluster.StartAsync(settings: Settings);
        _shop = await TenantApplication.StartAsync(Endpoints, Folder);
    }

    public async Task DisposeAsync()
    {
        await _done.CancelAsync();
        output.WriteLine(_cluster.Log);
        await _shop.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Each_tenants_books_add_up_while_tenants_are_added_nodes_are_killed_and_others_are_recovered()
    {
        string[] unlucky = [Full, Deleted, Lost];
        await Task.WhenAll(unlucky.Select(OpenAsync).Append(AddBystandersAsync(17)));
        var load = Task.Run(OrderSteadilyAsync);
        await using (await TenantApplication.StartAsync(Endpoints, Folder))
        {
            await Task.WhenAll(AddBystandersAsync(15), KillAndRestartAsync(await _cluster.LeaderAsync()));
            await Task.WhenAll(ExceedQuotaAsync(), DeleteAndRestoreAsync(), LoseAndRebuildAsync());
        }

        await Task.WhenAll(AddBystandersAsync(15), KillAndRestartAsync(await _cluster.LeaderAsync()));
        await _done.CancelAsync();
        await load;

        Assert.Equal(50, (await _shop.Cluster.Spaces.ListAsync()).Count);
        foreach (var tenant in _bystanders.Concat(unlucky))
        {
            await _shop.AssertBooksAsync(tenant);
        }

        var ofDefault = _shop.Cluster.InSpace("default").Topics;
        Assert.Null(await ofDefault.GetAsync("orders") ?? await ofDefault.GetAsync("ledger"));
        await Eventually.HoldsAsync("the application is healthy", async () => await _shop.ProblemsAsync() == "");
    }

    private async Task OpenAsync(string tenant)
    {
        await _shop.AddTenantAsync(tenant);
        await _shop.OrderAsync(tenant);
    }

    private Task AddBystandersAsync(int count) => Parallel.ForAsync(
        _bystanders.Count, _bystanders.Count + count, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (number, _) =>
        {
            await OpenAsync($"t-{number}");
            _bystanders.Enqueue($"t-{number}");
        });

    /// <summary>The client repeats a call after a failover. Any other error of a bystander fails the test.</summary>
    private async Task OrderSteadilyAsync()
    {
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var turn = 0; !_done.IsCancellationRequested && await pace.WaitForNextTickAsync(); turn++)
        {
            var tenant = _bystanders.ElementAt(turn % _bystanders.Count);
            await _shop.OrderAsync(tenant);
            using var scope = SpaceScope.Enter(tenant);
            Assert.Equal(tenant, $"{(await _shop.Cluster.Keys.GetAsync("owner"))?.Value}");
        }
    }

    private async Task KillAndRestartAsync(FaultNode node)
    {
        await node.KillAsync();
        await _cluster.WhenServingAsync();
        node.Start();
        await _cluster.WhenServingAsync();
    }

    private async Task ExceedQuotaAsync()
    {
        await _shop.AssertBooksAsync(Full);
        await _shop.Cluster.Spaces.SetQuotaAsync(Full, 1);
        await Eventually.HoldsAsync("the quota refuses data", async () =>
            await Record.ExceptionAsync(() => _shop.Cluster.InSpace(Full).Keys.PutAsync("k", "v"))
                is ActorClusterException { Code: ErrorCodes.NoSpace });
        await OrderInVainAsync(Full, $"space '{Full}'");
        await _shop.Cluster.Spaces.SetQuotaAsync(Full, 0);
    }

    private async Task DeleteAndRestoreAsync()
    {
        var backup = Path.Combine(Folder, "tenant.backup");
        await _shop.AssertBooksAsync(Deleted);
        await RunAsync("snapshot", "save", backup, "--space", Deleted);
        await RunAsync("space", "delete", Deleted);
        await Eventually.HoldsAsync("its replicas are gone", () => _cluster.Nodes.All(node => FoldersOf(node, Deleted).Length == 0));
        await OrderInVainAsync(Deleted, $"no space '{Deleted}': it was deleted");
        await RunAsync("space", "restore", "--resume", Deleted, backup);
    }

    /// <summary>Two nodes lose the files of this space alone, so that the other spaces keep their majorities.</summary>
    private async Task LoseAndRebuildAsync()
    {
        await _shop.AssertBooksAsync(Lost);
        await WhenLostIsAsync(SpaceState.Asleep);
        foreach (var folder in _cluster.Nodes.Take(2).SelectMany(node => FoldersOf(node, Lost)))
        {
            await Eventually.HoldsAsync("the replica has stopped", () => File.Exists(Path.Combine(folder, "asleep")));
            Directory.Delete(folder, recursive: true);
        }

        await _shop.OrderAsync(Lost);
        await WhenLostIsAsync(SpaceState.Unavailable);
        Assert.Contains($"from its replica at {_cluster.Nodes[2].Name}", (await RunAsync("space", "rebuild", Lost)).Output);
    }

    private static string[] FoldersOf(FaultNode node, string space) =>
        Directory.GetDirectories(Path.Combine(node.DataFolder, "spaces"), $"{space}.*");

    private async Task OrderInVainAsync(string tenant, string problem)
    {
        await _shop.OrderAsync(tenant);
        await Eventually.GetAsync(
            $"the health check says: {problem}", async () => (await _shop.ProblemsAsync()).Contains(problem) ? "" : null, everyMs: 1000);
    }

    private Task WhenLostIsAsync(SpaceState state) => Eventually.GetAsync(
        $"{Lost} is {state}",
        async () => (await _shop.Cluster.Spaces.ListAsync()).SingleOrDefault(space => space.Name == Lost && space.State == state),
        everyMs: 500);

    private Task<ToolResult> RunAsync(params string[] arguments) => MemberCommands.ToolAsync(0, [.. arguments, "-e", Endpoints]);
}
