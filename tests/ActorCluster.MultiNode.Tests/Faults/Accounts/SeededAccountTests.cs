using ActorCluster.Client.Values;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>
/// Two instances on one embedded node. A seed picks the requests, the lost responses, and the handlers and activities that run twice. It
/// does not decide how the threads interleave.
/// </summary>
public sealed class SeededAccountTests(ITestOutputHelper output) : IDisposable
{
    private const int Requests = 250;
    private const int MaxSeeds = 20;

    /// <summary>Enough for an instance's commands to share commits.</summary>
    private const int CallersPerInstance = 12;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-accounts-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Commands_happen_once_and_whole_and_rows_equal_folds()
    {
        foreach (var seed in Tier.Seeds(1, Tier.Pick(2, MaxSeeds)))
        {
            await FaultMode.RunSeedAsync(seed, async faults =>
            {
                var broken = await RunAsync(faults, PlantedBug.None);
                Assert.True(broken is null, broken);
            });
        }
    }

    [Theory, Long]
    [InlineData(PlantedBug.TransferInTwoCommits, AccountHistory.Incomplete)]
    [InlineData(PlantedBug.WorkflowOutsideHandlersCommit, AccountHistory.Surplus)]
    [InlineData(PlantedBug.DecisionOnStaleState, AccountHistory.Overdrawn)]
    [InlineData(PlantedBug.QueryWithoutWait, AccountHistory.StaleState)]
    [InlineData(PlantedBug.SharedObject, AccountHistory.WrongState)]
    [InlineData(PlantedBug.EarlyRefusal, AccountHistory.WrongState)]
    [InlineData(PlantedBug.StaleCache, AccountHistory.StaleState)]
    public async Task The_checks_find_a_planted_bug(PlantedBug bug, string violation)
    {
        var broken = "";
        for (var seed = 1; seed <= MaxSeeds && !broken.Contains(violation); seed++)
        {
            await FaultMode.RunSeedAsync(seed, async faults => broken += await RunAsync(faults, bug));
        }

        Assert.Contains(violation, broken);
    }

    /// <returns>The promises that were broken; null for none.</returns>
    private async Task<string?> RunAsync(FaultMode faults, PlantedBug bug)
    {
        var connection = AccountApplication.CreateDatabase(Path.Combine(_folder.FullName, $"{faults.Seed}.db"));
        await using var first = await ActorClusterTestHost.StartAsync(services => services.AddAccounts(connection, bug));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterApi(_ => first.Services.GetRequiredService<ClusterNode>().CreateClient());
        builder.Services.AddSingleton(first.Services.GetRequiredService<TimeProvider>()).AddAccounts(connection, bug);
        builder.Services.AddSingleton(first.Services.GetRequiredService<FaultInjector>());
        using var second = builder.Build();
        await Task.Run(() => second.StartAsync());
        try
        {
            FaultyInstance[] instances = [new(faults, first.Services), new(faults, second.Services)];
            using var load = new AccountLoad(first.Cluster, instances, faults.Seed, TimeSpan.FromMilliseconds(5), CallersPerInstance);
            await load.WhenAnsweredAsync(Requests);
            var broken = await load.StopAndJudgeAsync();
            output.WriteLine($"seed {faults.Seed}: {load}; {faults.Injected.Count} faults");
            return broken;
        }
        finally
        {
            await second.StopAsync();
        }
    }

    private sealed class FaultyInstance(FaultMode faults, IServiceProvider services) : IAccountInstance
    {
        public Task<AccountReply> SendAsync(AccountRequest request) =>
            faults.RetryAsync(() => services.GetRequiredService<Teller>().SendAsync(request));
    }
}
