using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Testing;

public sealed class TestHostTests
{
    [Fact]
    public async Task Hosts_with_the_same_addresses_share_nothing_and_leave_nothing()
    {
        await using var one = await ActorClusterTestHost.StartAsync();
        await using var other = await ActorClusterTestHost.StartAsync(services => services.AddActorClusterClient("not an address"));
        await one.Cluster.Keys.PutAsync("k", "1");
        await one.Cluster.Registers.SetAsync("r", "1");
        Assert.Equal(2, (await one.Cluster.Shared.Counter("c").IncrementAsync(2)).Value);
        Assert.Null(await other.Cluster.Keys.GetAsync("k"));

        var folder = one.Services.GetRequiredService<ClusterNode>().Settings.DataDirectory;
        Assert.True(Directory.Exists(folder));
        await one.DisposeAsync();
        Assert.False(Directory.Exists(folder));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_test_node_uses_the_JSON_options_of_the_cluster_that_it_replaces(bool isRemote)
    {
        var json = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
        await using var host = await ActorClusterTestHost.StartAsync(
            services => _ = isRemote ? services.AddActorClusterClient(json) : services.AddActorCluster(node => node.Json = json));
        await host.Cluster.Keys.PutValueAsync("k", new { NetTotal = 5 });
        Assert.Equal("""{"net_total":5}""", (await host.Cluster.Keys.GetAsync("k"))!.ValueAs<string>());
    }

    [Fact]
    public async Task An_applications_host_keeps_its_feature_settings_and_loses_its_deployment()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ActorCluster:Node"] = "a",
            ["ActorCluster:Members:a:Client"] = "not an address",
            ["ActorCluster:Members:b:Client"] = "not an address",
            ["ActorCluster:Journal:Database"] = "postgresql",
            ["ActorCluster:Archive:Location"] = "production",
            ["ActorCluster:Archive:RestoreWhenEmpty"] = "true",
            ["ActorCluster:Sagas:MaxAttempts"] = "7",
            ["ActorCluster:Events:MaxFetchEvents"] = "9",
        });
        builder.Services.AddActorCluster(node => node.Hocon = "actorcluster.sagas.step-timeout = 3s").UseActorClusterTestNode();
        using var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<IActorCluster>().Keys.PutAsync("k", "1");

        var settings = host.Services.GetRequiredService<ClusterNode>().Settings;
        Assert.Equal((7, 3, 9), (settings.Sagas.MaxAttempts, settings.Sagas.StepTimeout.Seconds, settings.Events.MaxFetchEvents));
        Assert.Single(settings.Members);
        Assert.Null(settings.Archive);
    }
}
