using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Server.Cli;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Events;

[Long]
[Collection(nameof(RunsAlone))]
public sealed class MillionEventsSpec
{
    private const int Count = 1_000_000;
    private const int Keys = 1000;
    private const string Settings = "actorcluster { events.max-fetch-events = 10000, snapshot.bytes = 4MiB }";

    private readonly int[] _nextOfKey = [.. Enumerable.Range(0, Keys)];

    [Fact]
    public async Task A_group_gets_a_million_waiting_events_once_and_in_order_after_all_nodes_were_killed()
    {
        await using var cluster = await FaultCluster.StartAsync(settings: Settings);
        var endpoint = (await cluster.LeaderAsync()).Client;
        using var client = new ActorClusterClient(endpoint, TimeSpan.FromMinutes(1));
        foreach (var numbers in Enumerable.Range(0, Count).Chunk(10_000))
        {
            await client.Topics.PublishAsync("t", [.. numbers.Select(n => new NewEvent("", $"{n % Keys}", $"{n}"))]);
        }

        await client.Topics.ConfigureGroupAsync("t", "g", new() { RedeliverAfterMs = 600_000 });
        using (var before = cluster.Client(endpoint))
        {
            await WorkAsync(before);
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        foreach (var node in cluster.Nodes)
        {
            node.Start();
        }

        await cluster.WhenServingAsync();
        using var after = cluster.Client((await cluster.LeaderAsync()).Client);
        while (await WorkAsync(after))
        {
        }

        Assert.Equal(Enumerable.Range(Count, Keys), _nextOfKey);
    }

    /// <returns>Whether there were events.</returns>
    private async Task<bool> WorkAsync(ClusterClient node)
    {
        var received = await PostAsync("receive", "\"max\": 10000");
        foreach (var each in received.GetProperty("events").EnumerateArray())
        {
            ref var next = ref _nextOfKey[int.Parse(each.GetProperty("key").GetString()!)];
            Assert.Equal(next, each.GetProperty("data").GetInt32());
            next += Keys;
        }

        await PostAsync("complete", $"\"generation\": {received.GetProperty("generation")}, \"upTo\": {Count}");
        return received.GetProperty("events").GetArrayLength() > 0;

        Task<JsonElement> PostAsync(string route, string fields) =>
            node.CallAsync(HttpMethod.Post, $"/v1/topics/t/groups/g/{route}", $$"""{"member": "m", {{fields}}}""", default);
    }
}
