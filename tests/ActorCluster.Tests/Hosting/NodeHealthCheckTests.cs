using ActorCluster.Client;
using ActorCluster.Hocon;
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

    [Fact]
    public async Task A_pause_degrades_a_node_until_it_is_resumed()
    {
        await using var host = await ActorClusterTestHost.StartAsync(_ => { });

        await host.Cluster.Spaces.PauseClusterAsync();
        await WhenAsync(host, HealthStatus.Degraded, "the cluster is paused");

        await host.Cluster.Spaces.ResumeClusterAsync();
        await WhenAsync(host, HealthStatus.Healthy, "");
    }

    [Fact]
    [Long]
    public async Task A_dead_archive_degrades_an_idle_node_until_it_works()
    {
        var location = Path.GetTempFileName();
        var settings = $"actorcluster.archive.location = {HoconWriter.Quote(location)}";
        await using (var host = await ActorClusterTestHost.StartAsync(services => services.AddActorCluster(node => node.Hocon = settings)))
        {
            await WhenAsync(host, HealthStatus.Degraded, "archive");

            File.Delete(location);
            await WhenAsync(host, HealthStatus.Healthy, "");
        }

        Directory.Delete(location, recursive: true);
    }

    private static Task WhenAsync(ActorClusterTestHost host, HealthStatus status, string text) =>
        Eventually.HoldsAsync($"the node is {status}", async () =>
        {
            var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            var entry = report.Entries[ActorClusterServices.HealthCheck];
            return entry.Status == status && $"{entry.Description}".Contains(text);
        });
}
