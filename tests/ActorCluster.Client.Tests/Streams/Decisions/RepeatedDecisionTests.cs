using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

public sealed class RepeatedDecisionTests
{
    [Fact]
    public async Task Fault_mode_runs_a_decision_twice_under_some_seeds_and_stores_its_events_once()
    {
        List<(int InStore, int InCommit)> runs = [];
        foreach (var seed in Tier.Seeds(1, 4))
        {
            await FaultMode.RunSeedAsync(seed, async faults =>
            {
                await using var host = await ActorClusterTestHost.StartAsync();
                var inStore = 0;
                var inCommit = 0;

                await host.Cluster.Streams.Of<Product>().UpdateAsync("cup", _ => [new Stocked(++inStore)]);
                await host.Cluster.CommitAsync(commit => commit.UpdateAsync<Product>("cup", _ => [new Stocked(++inCommit)]));

                Assert.Equal(new(inStore + inCommit), (await host.Cluster.Streams.Of<Product>().LoadAsync("cup")).State);
                Assert.Equal(inStore + inCommit - 2, faults.Injected.Count);
                runs.Add((inStore, inCommit));
                await faults.RetryAsync(() => Task.FromResult(true));
            });
        }

        Assert.Equal((2, 2), (runs.Max(each => each.InStore), runs.Max(each => each.InCommit)));
    }
}
