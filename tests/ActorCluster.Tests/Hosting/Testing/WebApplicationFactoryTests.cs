extern alias Orders;

using System.Net.Http.Json;
using ActorCluster.Client;
using ActorCluster.Settings;
using ActorCluster.Testing;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;
using Bank = Orders::Bank;
using Order = Orders::Order;

namespace ActorCluster.Tests.Hosting.Testing;

/// <summary>The project template's own program, with its endpoints.</summary>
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
        await using var factory = new WebApplicationFactory<Orders::Program>();
        var first = factory.WithWebHostBuilder(host => Configure(host).ConfigureTestServices(all => all.UseActorClusterTestNode()));
        var second = first.WithWebHostBuilder(host => host.ConfigureTestServices(all => all.UseActorClusterTestNode()));
        foreach (var each in new[] { first, second })
        {
            await PlaceAsync(each.CreateClient(), "1", total: 5);
            Assert.True((await each.Services.GetRequiredService<IKeysClient>().PutIfNewAsync("only here", "1")).IsDone);
        }
    }

    [Fact]
    [Long]
    public async Task A_second_host_without_a_test_node_is_told_to_use_one()
    {
        await using var factory = new WebApplicationFactory<Orders::Program>();
        factory.WithWebHostBuilder(host => Configure(host)).CreateClient();

        var refusal = Assert.Throws<SettingsException>(() => factory.WithWebHostBuilder(host => Configure(host)).CreateClient());
        Assert.Contains("UseActorClusterTestNode", refusal.Message);
    }

    [Fact]
    public async Task Faults_reach_the_endpoints_and_each_order_is_charged_once()
    {
        List<string> injected = [];
        await FaultMode.RunAsync(
            async faults =>
            {
                await CheckOrdersAsync(faults, new Bank());
                injected.AddRange(faults.Injected);
            },
            seeds: Tier.Pick(2, 20));

        Assert.Contains(injected, fault => fault.Contains("of RetryAsync: run 1 lost the response"));
    }

    [Fact]
    public async Task A_double_charge_is_found_only_under_faults()
    {
        await CheckOrdersAsync(faults: null, new ForgetfulBank());

        var found = await Assert.ThrowsAsync<SeedFailedException>(() =>
            FaultMode.RunAsync(faults => CheckOrdersAsync(faults, new ForgetfulBank())));

        Assert.Contains("activity Charge: run 1 succeeded, and was repeated", found.Faults);
        Assert.Contains("[5, 5", found.Message);
    }

    private static async Task PlaceAsync(HttpClient http, string id, int total)
    {
        using var response = await http.PostAsJsonAsync($"/orders/{id}", new { item = "tea", total });
        response.EnsureSuccessStatusCode();
    }

    private async Task CheckOrdersAsync(FaultMode? faults, Bank bank)
    {
        await using var factory = new WebApplicationFactory<Orders::Program>();
        var service = factory.WithWebHostBuilder(host =>
            Configure(host).ConfigureTestServices(all => all.AddSingleton(bank).UseActorClusterTestNode()));
        service.Server.PreserveExecutionContext = true;
        var http = service.CreateClient();
        foreach (var (id, total) in new[] { ("1", 5), ("1", 5), ("2", 5000) })
        {
            await (faults?.RetryAsync(() => PlaceAsync(http, id, total)) ?? PlaceAsync(http, id, total));
        }

        await service.Services.GetRequiredService<ClusterTestClock>().AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal([new("1", "tea", 5, "paid"), new("2", "tea", 5000, "declined")], await http.GetFromJsonAsync<List<Order>>("/orders"));
        Assert.Equal([5u], bank.Charges.Values.ToArray());
    }

    private IWebHostBuilder Configure(IWebHostBuilder host) => host
        .UseContentRoot(_folder.FullName)
        .UseSetting("ActorCluster:Members:n1:Client", "127.0.0.1:0")
        .UseSetting("ActorCluster:Members:n1:Http", "127.0.0.1:0")
        .UseSetting("ActorCluster:Members:n1:Remoting", "127.0.0.1:0")
        .ConfigureLogging(logging => logging.ClearProviders());

    /// <summary>Takes each call for a new charge.</summary>
    private sealed class ForgetfulBank : Bank
    {
        public override Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop) =>
            base.ChargeAsync($"{Guid.NewGuid()}", total, stop);
    }
}
