using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Tests.Harness;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Steps that skip their read. The worker's client has the service's defaults, and its cache outlives workers and nodes.</summary>
public sealed class CachedStepTests : IAsyncLifetime
{
    private readonly List<IHost> _workers = [];
    private readonly List<int> _seen = [];
    private ActorClusterTestHost _node = null!;
    private Func<int, string> _select = left => $"{left}";

    private ActorClusterClient Own => field ??= new(new ClusterCalls(new CurrentNode(_node), LocalCluster.Patience));

    private DurableTaskClient Client => _node.Services.GetRequiredService<DurableTaskClient>();

    public async Task InitializeAsync() => _node = await ActorClusterTestHost.StartAsync(services => services.AddWorkflowClient());

    public async Task DisposeAsync()
    {
        _workers.ForEach(worker => worker.Dispose());
        await _node.DisposeAsync();
    }

    /// <summary>The stream has the cached version again, and after a restore the same offset too.</summary>
    [Theory]
    [InlineData("topic deleted")]
    [InlineData("restored")]
    public async Task A_cached_state_does_not_look_current_in_a_stream_that_has_begun_anew(string fate)
    {
        using var backup = new MemoryStream();
        await _node.Cluster.Backups.SaveAsync(backup);
        var worker = await DeployAsync(BeginsWith.Today);
        await FillAsync(Own, 100);
        await worker.StopAsync();
        await (fate == "restored" ? _node.RestoreAsync(backup.ToArray()) : _node.Cluster.Topics.DeleteAsync("shelves"));
        await FillAsync(_node.Cluster, 10);
        await DeployAsync(BeginsWith.Today);

        Assert.Equal("11", await EndAsync(await StartAsync()));
        Assert.Equal([100, 10], _seen.Distinct());
    }

    [Fact]
    public async Task A_result_that_cannot_be_recorded_fails_the_step_only_if_it_comes_from_the_current_state()
    {
        await DeployAsync(BeginsWith.Today);
        await FillAsync(Own, 100);
        await FillAsync(_node.Cluster, -90);
        _select = left => left > 100 ? new('x', 1 << 17) : $"{left}";

        Assert.Equal("11", await EndAsync(await StartAsync()));
    }

    [Fact]
    public async Task An_instance_that_began_with_earlier_defaults_reads_first()
    {
        var earlier = await DeployAsync(BeginsWith.Defaults10);
        var id = await StartAsync();
        await Client.WaitForInstanceStartAsync(id);
        await earlier.StopAsync();
        await DeployAsync(BeginsWith.Today);
        await FillAsync(Own, 100);
        await FillAsync(_node.Cluster, -90);

        Assert.Equal("11", await EndAsync(id));
        Assert.Equal([10], _seen);
    }

    private static Task FillAsync(IActorCluster cluster, int units) =>
        cluster.Streams.Of<Shelf>().UpdateAsync("cups", _ => [new Filled(units)]);

    private async Task<IHost> DeployAsync(BeginsWith defaults)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterApi(_ => Own);
        builder.Services.AddService("shop", defaults).AddWorkflows(tasks => tasks.AddOrchestratorFunc("flow", RunAsync));
        var worker = builder.Build();
        _workers.Add(worker);
        await Task.Run(() => worker.StartAsync());
        return worker;
    }

    private async Task<string> RunAsync(TaskOrchestrationContext context)
    {
        await context.WaitForExternalEvent<object?>("go");
        return await context.UpdateAsync<Shelf, string>("cups", Decide, shelf => _select(shelf!.Left));

        object[] Decide(Shelf? shelf)
        {
            _seen.Add(shelf!.Left);
            return [new Filled(1)];
        }
    }

    private Task<string> StartAsync() => Client.ScheduleNewOrchestrationInstanceAsync("flow");

    private async Task<string?> EndAsync(string id)
    {
        await Client.RaiseEventAsync(id, "go");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        return (await Client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true, timeout.Token)).ReadOutputAs<string>();
    }
}
