using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class NodeHealthCheckTests
{
    [Fact]
    public async Task A_node_is_healthy_in_the_scope_of_a_space_that_it_does_not_run()
    {
        await using var host = await ActorClusterTestHost.StartAsync(_ => { });
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        using var scope = SpaceScope.Enter("elsewhere");

        await Eventually.HoldsAsync("the node is healthy", async () =>
            (await checks.CheckHealthAsync()).Entries[ActorClusterServices.HealthCheck].Status == HealthStatus.Healthy);
    }
}
