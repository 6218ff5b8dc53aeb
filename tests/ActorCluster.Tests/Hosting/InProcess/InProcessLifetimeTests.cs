using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Hosting.InProcess;

public sealed class InProcessLifetimeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-in-process-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_host_without_a_listener_has_the_API_from_before_its_start_until_its_services_have_stopped()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddHostedService<Diary>().AddActorCluster(options => (options.ServesClients, options.Hocon) = (false, $$"""
            actorcluster.data-directory = {{HoconWriter.Quote(_folder)}}
            actorcluster.members.n1 { client = "127.0.0.1:0", http = "127.0.0.1:0", remoting = "127.0.0.1:0" }
            """));
        using var host = builder.Build();
        var cluster = host.Services.GetRequiredService<IActorCluster>();
        await cluster.Topics.PublishAsync("diary", new NewEvent("built", "", "1"));
        var entries = cluster.Topics.SubscribeAsync("diary").Take(3).Select(entry => entry.Type).ToListAsync();
        var endless = cluster.Keys.WatchAsync("never").FirstAsync().AsTask();

        await host.StartAsync();
        await host.StopAsync();

        Assert.Equal(["built", "started", "stopped"], await entries);
        Assert.Equal(ErrorCodes.Unavailable, (await Assert.ThrowsAsync<ActorClusterException>(() => endless)).Code);
        using var patient = host.Services.GetRequiredService<ClusterNode>().CreateClient(Timeout.InfiniteTimeSpan);
        Assert.Contains("has stopped", (await Assert.ThrowsAsync<ActorClusterException>(() => patient.Keys.PutAsync("k", "v"))).Message);
    }

    /// <summary>Registered before the node, so it starts earlier and stops later.</summary>
    private sealed class Diary(ITopicsClient topics) : IHostedService
    {
        public Task StartAsync(CancellationToken stop) => topics.PublishAsync("diary", new NewEvent("started", "", "1"), stop);

        public Task StopAsync(CancellationToken stop) => topics.PublishAsync("diary", new NewEvent("stopped", "", "1"), stop);
    }
}
