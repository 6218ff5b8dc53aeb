using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Spaces;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

/// <summary>Data that may be lost under default settings is never lost quietly.</summary>
public sealed class NoticedLossTests
{
    [Fact]
    public async Task Missed_events_are_a_warning_until_they_are_dismissed()
    {
        await using var node = await ServedNode.AloneAsync();
        await using var client = new ActorClusterClient(node.Client);
        await client.Topics.ConfigureAsync("orders", new() { MaxEvents = 1 });
        await client.Topics.ConfigureGroupAsync("orders", "billing", new());
        await client.Topics.PublishAsync("orders", NewEvent.Of("placed", "a", 1));
        Assert.DoesNotContain("missed", await node.GetAsync("/status"));

        await client.Topics.PublishAsync("orders", NewEvent.Of("placed", "b", 1));
        await node.StopAsync();
        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);

        Assert.Contains("1 of orders for billing", await node.GetAsync("/status"));
        Assert.Matches("actorcluster_consumer_group_missed{.*billing.*} 1", await node.GetAsync("/metrics"));
        Assert.Equal(0, (await node.RunAsync("group", "dismiss", "orders", "billing")).ExitCode);
        Assert.DoesNotContain("missed", await node.GetAsync("/status"));
    }

    [Fact]
    public async Task A_shared_write_needs_a_majority_unless_it_asks_for_one_node()
    {
        var cluster = new SpaceCluster { Count = 2 };
        await cluster.InitializeAsync();
        try
        {
            await using var client = new ActorClusterClient(cluster.Nodes[0].Client);
            var counter = client.Shared.Counter("visits");
            Assert.Equal(SharedLevel.Majority, (await counter.IncrementAsync()).Level);
            await cluster.Nodes[1].StopAsync();
            var brief = TimeSpan.FromMilliseconds(100);

            var usual = default(SharedDemand) with { Within = brief };
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => counter.IncrementAsync(1, usual));
            Assert.False((await counter.IncrementAsync(1, new(SharedLevel.Majority, brief))).IsReached);
            Assert.True((await counter.IncrementAsync(1, SharedLevel.One)).IsReached);
            using var http = new HttpClient();
            using var body = new StringContent("""{"add": 1}""");
            using var response = await http.PostAsync($"http://{cluster.Nodes[0].Http}/v1/shared/counters/visits?within=100ms", body);
            Assert.Equal(504, (int)response.StatusCode);
            Assert.Equal(5, (await counter.GetAsync()).Value);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }
}
