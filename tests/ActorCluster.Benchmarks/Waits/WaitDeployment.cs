using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Benchmarks.Waits;

/// <summary>Two workers in this process whose workflows wait for states. They run through all rounds of <c>chaos</c>.</summary>
internal sealed class WaitDeployment : IAsyncDisposable
{
    private readonly List<IHost> _hosts = [];

    public static async Task<WaitDeployment> StartAsync(FaultCluster cluster)
    {
        var deployment = new WaitDeployment();
        await deployment.AddHostAsync(cluster);
        await deployment.AddHostAsync(cluster);
        return deployment;
    }

    public WaitLoad StartLoad(int seed) => new(_hosts[0].Services, seed);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        _hosts.ForEach(host => host.Dispose());
    }

    private async Task AddHostAsync(FaultCluster cluster)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterApi(_ => new ActorClusterClient(cluster.Calls()));
        builder.Services.AddActorClusterService("waits").AddAggregate<Tally>()
            .AddWorkflows(tasks => tasks.AddOrchestrator<WaitLoad.Watch>());
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync();
    }
}
