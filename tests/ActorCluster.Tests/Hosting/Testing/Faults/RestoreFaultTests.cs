using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Xunit;

namespace ActorCluster.Tests.Testing.Faults;

public sealed class RestoreFaultTests
{
    [Fact]
    public async Task A_key_that_survives_all_other_faults_is_found_after_a_restore()
    {
        var found = await Assert.ThrowsAsync<SeedFailedException>(() => FaultMode.RunSeedAsync(1, faults => PayAsync(faults, null)));

        Assert.Contains("the cluster was restored from a backup, and the lost work was repeated", found.Faults);
        Assert.IsType<Xunit.Sdk.SingleException>(found.InnerException);
    }

    [Fact]
    public Task A_key_that_is_derived_from_a_message_id_survives_a_restore() =>
        FaultMode.RunAsync(faults => PayAsync(faults, messageId: "order-1"), seeds: Tier.Pick(1, 10));

    private static async Task PayAsync(FaultMode faults, string? messageId)
    {
        ConcurrentDictionary<string, bool> charges = [];
        await using var host = await ActorClusterTestHost.StartAsync(services => ScriptedHandler
            .Add(services, (received, _) => Task.FromResult(received.Commit.StartWorkflow("pay")))
            .AddWorkflows(tasks => tasks
                .AddOrchestratorFunc("pay", context => context.CallActivityAsync("charge"))
                .AddActivityFunc("charge", context => Task.FromResult(charges.TryAdd(context.InstanceId, true)))));
        await host.Cluster.Keys.PutAsync("before", "1");

        await faults.RepeatAfterRestoreAsync(host, async () =>
        {
            Assert.NotNull(await host.Cluster.Keys.GetAsync("before"));
            Assert.Equal(1, await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 1) with { MessageId = messageId }));
            await host.Clock.SettleAsync();
            Assert.Single(charges);
        });
    }
}
