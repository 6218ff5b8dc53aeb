using System.Net;
using System.Net.Http.Json;
using ActorCluster.Admission;
using ActorCluster.Archive;
using ActorCluster.Archive.Handovers;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.ObjectStores;
using ActorCluster.Offline;
using ActorCluster.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>
/// Instances on ephemeral disks overlap. They upload only every five minutes, so a write that the successor has was handed over.
/// </summary>
public sealed class HandoverTests : ArchiveTestBase
{
    /// <summary>A start that waits for this timeout fails its test.</summary>
    private const string Endless = "handover-timeout = 10m";

    private const string Seldom = "restore-when-empty = on, every = 5m, handover-timeout = 8s";

    [Fact]
    public async Task A_successor_has_the_last_writes_of_each_space_of_registers_and_of_shared_data()
    {
        var old = await StartFirstAsync();
        await old.Client.Keys.PutAsync("k", "default");
        await OrderAsync(old, "named");
        await old.Client.Registers.SetAsync("r", "register");
        await old.Client.Shared.Counter("c").IncrementAsync(7);

        var next = await StartNextAsync();

        Assert.Equal("default", $"{(await next.Client.Keys.GetAsync("k"))?.Value}");
        Assert.Equal("named", await LastAsync(next));
        Assert.Equal("register", $"{(await next.Client.Registers.GetAsync("r")).Value}");
        Assert.Equal(7, (await next.Client.Shared.Counter("c").GetAsync()).Value);
        Assert.False(next.Nodes[0].Node.Replica.Pause.IsClusterPaused);
        await WhenUnreadyAsync(old);
        await old.Nodes[0].Node.StopAsync();
        Assert.False(old.Nodes[0].Node.HasUnarchivedWrites);
    }

    [Fact]
    [Long]
    public async Task A_sleeping_space_and_a_new_one_are_handed_over()
    {
        var old = await StartFirstAsync("every = 100ms", "actorcluster.spaces.sleep-after = 1s");
        await OrderAsync(old, "asleep");
        await Eventually.HoldsAsync("the space sleeps", () => old.Nodes[0].Node.Spaces.All.All(hosted => hosted.Replica is null));
        await old.Client.Spaces.CreateAsync("new");
        await old.Client.InSpace("new").Keys.PutAsync("last", "first");

        var next = await StartNextAsync();

        Assert.Equal("asleep", await LastAsync(next));
        Assert.Equal("first", await LastAsync(next, "new"));
    }

    [Fact]
    [Long]
    public async Task Two_successors_at_once_take_turns()
    {
        var old = await StartFirstAsync();
        await OrderAsync(old, "only");
        ServedNode[] both = [NewNode(), NewNode()];
        await using var first = both[0];
        await using var second = both[1];

        await Task.WhenAll(both.Select(node => Task.Run(() => node.StartAsync())));

        var last = await Eventually.GetAsync("one has ended, and the other is ready", async () =>
            both.Where(node => !node.Node.Replica.Node.Fence.IsRaised).ToList() is [var left]
            && await left.Node.Readiness.ProblemAsync(default) is null ? left : null);
        await using var client = new ActorClusterClient(last.Client, ServedNode.Patience);
        Assert.Equal("only", $"{(await client.InSpace("shop").Keys.GetAsync("last"))?.Value}");
        var listed = (await RunAsync(0, "list")).Split('\n');
        Assert.Equal(2, listed.Count(line => line.Contains("space default") && line.Contains("(superseded)")));
    }

    [Fact]
    public async Task A_first_start_and_one_after_an_orderly_stop_do_not_wait()
    {
        var old = await StartFirstAsync(Endless);
        await old.Client.Registers.SetAsync("r", "register");
        await old.Nodes[0].Node.StopAsync();

        var next = await StartNextAsync(Endless);

        Assert.Equal("register", $"{(await next.Client.Registers.GetAsync("r")).Value}");
    }

    [Fact]
    [Long]
    public async Task A_restart_with_its_disk_takes_its_stop_back()
    {
        var old = await StartFirstAsync();
        await old.Nodes[0].Node.StopAsync();
        await old.Nodes[0].StopAsync();
        await old.Nodes[0].StartAsync();
        Assert.False(old.Nodes[0].Node.Replica.Node.Fence.IsHeld);
        await OrderAsync(old, "after the restart");

        Assert.Equal("after the restart", await LastAsync(await StartNextAsync()));
    }

    [Fact]
    [Long]
    public async Task A_stopped_instance_that_cannot_read_the_archive_takes_no_write_until_it_can()
    {
        var old = await StartFirstAsync();
        var node = old.Nodes[0];
        await node.Node.StopAsync();
        await node.StopAsync();
        await BreakStoreAsync();

        await node.StartAsync();

        await node.Node.WhenServing;
        Assert.Contains("may have taken over", await node.Node.Readiness.ProblemAsync(default));
        await AssertRefusesWritesAsync(node);
        FixStore();
        await OrderAsync(old, "served");
    }

    [Fact]
    [Long]
    public async Task An_instance_refuses_writes_and_serves_reads_until_the_request_of_a_dead_successor_expires()
    {
        var old = await StartFirstAsync();
        var node = old.Nodes[0].Node;
        await OrderAsync(old, "before");
        using var store = ObjectStore.Open(Location, keyFile: null);
        var request = new HandoverRequest(store, IdOf(old), TimeSpan.FromSeconds(8), Assert.Fail, default);
        Assert.Equal(SuccessorStatus.Restoring, await request.WaitAsync());

        await request.RenewDuringAsync(async _ =>
        {
            await AssertRefusesWritesAsync(old.Nodes[0]);
            Assert.All(node.Replica.Node.Replicas, replica => Assert.True(replica.Background.HoldsWork));
            Assert.Null(await node.Readiness.ProblemAsync(default));
            Assert.Contains(NodeHandover.Warning, node.Degradations);
            return await LastAsync(old);
        });

        await OrderAsync(old, "after");
        Assert.Empty(node.Degradations);
        Assert.False(node.Replica.Background.HoldsWork);
        Assert.Contains("serves on", (await Assert.ThrowsAsync<IOException>(request.TakeAsync)).Message);
        Assert.Equal("after", await LastAsync(await StartNextAsync()));
    }

    [Fact]
    public async Task A_successor_that_is_stopped_during_its_handover_leaves_production_running()
    {
        var old = await StartFirstAsync();
        await OrderAsync(old, "before");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorCluster(options => options.Hocon =
            $"{NewSettings()}\nactorcluster.data-directory = {HoconWriter.Quote(PathOf("host"))}");
        using var host = builder.Build();
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        var fence = old.Nodes[0].Node.Replica.Node.Fence;

        var starting = Task.Run(() => host.StartAsync());
        Assert.True(SpinWait.SpinUntil(() => fence.IsHeld, ServedNode.Patience));
        lifetime.StopApplication();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
        await OrderAsync(old, "after");
        Assert.Null(await old.Nodes[0].Node.Readiness.ProblemAsync(default));
    }

    [Fact]
    [Long]
    public async Task An_instance_that_cannot_upload_a_space_serves_on_and_its_successor_does_not_start()
    {
        var old = await StartFirstAsync();
        await OrderAsync(old, "kept");
        var archived = old.Nodes[0].Node.Replica.Services.Get<NodeArchive>().Hosted().Single(each => each.Space == "shop");
        var log = Path.Combine(Directory.GetDirectories(Path.Combine(Location, IdOf(old)), "shop-*").Single(), "log");
        var obstacle = Directory.CreateDirectory(Path.Combine(log, $"{archived.Tracker.Progress.Archived + 1:D19}"));
        await using var refused = NewNode();

        Assert.Contains("has given up the handover", (await Assert.ThrowsAsync<IOException>(() => refused.StartAsync())).Message);

        await old.Client.Keys.PutAsync("k", "served");
        obstacle.Delete();
        Assert.Equal("kept", await LastAsync(await StartNextAsync()));
    }

    [Fact]
    [Long]
    public async Task An_application_stays_up_after_its_handover_and_is_unhealthy()
    {
        Directory.CreateDirectory(Location);
        NewCluster.PermitIfEmpty(PathOf("host"));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var log = new RecordedLog();
        builder.Logging.AddProvider(log);
        builder.Services.AddActorCluster(options => options.Hocon =
            $"{NewSettings()}\nactorcluster.data-directory = {HoconWriter.Quote(PathOf("host"))}");
        using var host = builder.Build();
        await host.StartAsync();
        var health = host.Services.GetRequiredService<HealthCheckService>();
        var cluster = host.Services.GetRequiredService<IActorCluster>();
        await Eventually.HoldsAsync("it is healthy", async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy);
        await cluster.Keys.PutAsync("k", "embedded");

        var next = await StartNextAsync();

        Assert.Equal("embedded", $"{(await next.Client.Keys.GetAsync("k"))?.Value}");
        await log.WaitForAsync("has handed all its writes to its successor");
        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync()).Status);
        Assert.False(host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        Assert.Equal(ErrorCodes.Unavailable, (await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Keys.PutAsync("k", ""))).Code);
        await host.StopAsync();
        Assert.False(host.Services.GetRequiredService<ClusterNode>().HasUnarchivedWrites);
    }

    /// <summary>The client sends keys by gRPC, and the others by HTTP.</summary>
    private static async Task AssertRefusesWritesAsync(ServedNode node)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.PostAsJsonAsync($"http://{node.Http}/v1/topics/orders/events", new { order = 1 });
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains(WriteFence.Held, await response.Content.ReadAsStringAsync());

        await using var client = new ActorClusterClient(node.Client, TimeSpan.FromSeconds(2));
        Func<Task>[] writes =
        [
            () => client.Keys.PutAsync("k", "refused"),
            () => client.InSpace("shop").CommitAsync(new AtomicCommit().Put("last", "refused")),
            () => client.Registers.SetAsync("r", "refused"),
            () => client.Shared.Counter("c").IncrementAsync(),
            () => client.Spaces.PauseClusterAsync(),
        ];
        var refusals = await Task.WhenAll(writes.Select(Assert.ThrowsAsync<ActorClusterException>));
        Assert.All(refusals, refusal => Assert.Equal(ErrorCodes.Unavailable, refusal.Code));
    }

    private string NewSettings() =>
        $"{ServedNode.Member("n1")}actorcluster.archive {{ location = {HoconWriter.Quote(Location)}, {Seldom} }}";

    private ServedNode NewNode() => new("n1", NewSettings());

    private Task<SpaceCluster> StartFirstAsync(string settings = "", string other = "")
    {
        Directory.CreateDirectory(Location);
        return StartWithShopAsync(settings: $"{Seldom}\n{settings}", other: other);
    }

    private async Task<SpaceCluster> StartNextAsync(string settings = "")
    {
        var next = await Task.Run(() => StartAsync(settings: $"actorcluster.archive {{ {Seldom}\n{settings} }}"));
        await Eventually.HoldsAsync("the node is ready", async () => await next.Nodes[0].Node.Readiness.ProblemAsync(default) is null);
        return next;
    }
}
