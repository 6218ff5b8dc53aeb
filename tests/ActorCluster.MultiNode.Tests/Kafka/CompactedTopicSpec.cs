using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Faults;
using Confluent.Kafka;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Collection(nameof(RunsAlone))]
public sealed class CompactedTopicSpec(ITestOutputHelper output)
{
    private const int Keys = 1000;
    private const int Rounds = 4;
    private const int UpdatesOfRound = 250_000;
    private const int ValueBytes = 100;

    /// <summary>A node frees unused space from 4 MiB on.</summary>
    private const long MaxEventFileBytes = 5 << 20;

    private readonly Dictionary<string, string> _last = [];

    [Fact]
    [Long]
    public async Task A_million_updates_end_near_the_size_of_the_last_values_and_kills_lose_none()
    {
        await using var cluster = await FaultCluster.StartAsync(servesKafka: true);
        using var admin = new AdminClientBuilder(KafkaLoad.Common(cluster)).Build();
        Dictionary<string, string> configs = new() { ["cleanup.policy"] = "compact", ["max.compaction.lag.ms"] = "100" };
        await admin.CreateTopicsAsync([new() { Name = "t", NumPartitions = 3, Configs = configs }]);
        var config = new ProducerConfig(KafkaLoad.Common(cluster)) { EnableIdempotence = true, QueueBufferingMaxMessages = UpdatesOfRound };
        using var producer = new ProducerBuilder<string, string>(config).Build();
        for (var round = 0; round < Rounds; round++)
        {
            IReadOnlyList<FaultNode> killed = round % 2 == 0 ? [await cluster.LeaderAsync()] : cluster.Nodes;
            var updates = Enumerable.Range(round * UpdatesOfRound, UpdatesOfRound).Select(each => UpdateAsync(producer, each)).ToList();
            await updates[UpdatesOfRound / 2];
            await Task.WhenAll(killed.Select(node => node.KillAsync()));
            killed.ToList().ForEach(node => node.Start());
            await cluster.WhenServingAsync();
            await Task.WhenAll(updates);
        }

        foreach (var node in cluster.Nodes)
        {
            using var calls = cluster.Calls(only: node);
            var topics = new TopicsClient(calls);
            await Eventually.HoldsAsync("the topic is compacted", async () => await topics.GetAsync("t") is { Events: <= Keys });
            await Eventually.HoldsAsync("replaced records leave the disk", () => BytesOf(node, "*.events") < MaxEventFileBytes);
            Assert.Equal(_last, await topics.ReadAsync("t").ToDictionaryAsync(each => each.Key, each => $"{each.Data}"));
            output.WriteLine($"{node.Name} has {BytesOf(node, "*.events")} bytes of event files, and {BytesOf(node, "*")} in all");
        }
    }

    private static long BytesOf(FaultNode node, string pattern) => new DirectoryInfo(node.DataFolder)
        .EnumerateFiles(pattern, SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);

    /// <summary>One key after the other gets its last value, so that the last values lie in all parts of the log.</summary>
    private Task UpdateAsync(IProducer<string, string> producer, int update)
    {
        var key = $"{update % (Keys - (update / (Rounds * UpdatesOfRound / Keys)))}";
        _last[key] = $"\"{update,ValueBytes - 2}\"";
        return producer.ProduceAsync("t", new() { Key = key, Value = _last[key] });
    }
}
