using ActorCluster.Client;
using ActorCluster.Settings;
using ActorCluster.Testing;
using ActorCluster.Wallet;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Hosting.Testing;

public sealed class WebApplicationFactoryTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-factory-");

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>The factory does not wait for the program's own thread, which may still be closing its files.</summary>
    public Task DisposeAsync() =>
        Eventually.HoldsAsync("the folder is deleted", () => Record.Exception(() => _folder.Delete(recursive: true)) is null);

    [Fact]
    public async Task Two_hosts_with_test_nodes_run_side_by_side()
    {
        await using var factory = new WebApplicationFactory<WalletDb>();
        var first = factory.WithWebHostBuilder(host => Configure(host).ConfigureTestServices(all => all.UseActorClusterTestNode()));
        var second = first.WithWebHostBuilder(host => host.ConfigureTestServices(all => all.UseActorClusterTestNode()));
        foreach (var each in new[] { first, second })
        {
            (await each.CreateClient().PostAsync("/accounts/ann/top-ups?id=1&amount=100", content: null)).EnsureSuccessStatusCode();
            Assert.True((await each.Services.GetRequiredService<IKeysClient>().PutIfNewAsync("only here", "1")).IsDone);
        }
    }

    [Fact]
    [Long]
    public async Task A_second_host_without_a_test_node_is_told_to_use_one()
    {
        await using var factory = new WebApplicationFactory<WalletDb>();
        factory.WithWebHostBuilder(host => Configure(host)).CreateClient();

        var refusal = Assert.Throws<SettingsException>(() => factory.WithWebHostBuilder(host => Configure(host)).CreateClient());
        Assert.Contains("UseActorClusterTestNode", refusal.Message);
    }

    private IWebHostBuilder Configure(IWebHostBuilder host) => host
        .UseContentRoot(_folder.FullName)
        .UseSetting("Database", $"Data Source={Path.Combine(_folder.FullName, Path.GetRandomFileName())};Pooling=false")
        .UseSetting("ActorCluster:Members:n1:Client", "127.0.0.1:0")
        .UseSetting("ActorCluster:Members:n1:Http", "127.0.0.1:0")
        .UseSetting("ActorCluster:Members:n1:Remoting", "127.0.0.1:0")
        .ConfigureLogging(logging => logging.ClearProviders());
}
