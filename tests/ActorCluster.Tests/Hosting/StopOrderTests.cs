using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class StopOrderTests(EventNode node) : IClassFixture<EventNode>
{
    [Fact]
    public async Task A_host_that_stops_its_services_concurrently_does_not_start()
    {
        using var host = new HostBuilder().ConfigureServices(AddService)
            .ConfigureHostOptions(options => options.ServicesStopConcurrently = true).Build();

        Assert.Contains("ServicesStopConcurrently", (await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync())).Message);
    }

    [Fact]
    public async Task A_host_starts_only_if_it_stops_its_web_server_first()
    {
        using var wrong = new HostBuilder().ConfigureWebHost(AddServer).ConfigureServices(AddService).Build();
        using var right = new HostBuilder().ConfigureServices(AddService).ConfigureWebHost(AddServer).Build();

        Assert.Contains("ConfigureWebHost", (await Assert.ThrowsAsync<InvalidOperationException>(() => wrong.StartAsync())).Message);
        await right.StartAsync();
        await right.StopAsync();
    }

    private static void AddServer(IWebHostBuilder web) => web.UseTestServer().Configure(_ => { });

    private void AddService(IServiceCollection services) =>
        services.AddActorClusterClient($"{node.Node.Settings.Self.Client}").AddActorClusterService("orders");
}
