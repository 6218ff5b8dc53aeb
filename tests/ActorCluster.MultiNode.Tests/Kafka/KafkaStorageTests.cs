using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Upkeep;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Collection(nameof(KafkaNode))]
public sealed class KafkaStorageTests(KafkaNode node)
{
    [Theory]
    [InlineData("none")]
    [InlineData("gzip")]
    [InlineData("snappy")]
    [InlineData("lz4")]
    [InlineData("zstd")]
    public async Task A_batch_is_stored_as_it_came_and_both_kinds_of_client_read_it(string codec)
    {
        var topic = await node.CreateAsync();
        string[] values = [.. Enumerable.Range(0, 300).Select(i => $"{i}".PadRight(1000))];
        using var producer = node.Producer($"compression.type={codec},linger.ms=60000,batch.num.messages={values.Length}");
        await Task.WhenAll(values.Select(value => producer.ProduceAsync(topic, new() { Value = Encoding.UTF8.GetBytes(value) })));

        var chunks = await node.Served.Node.Replica.InspectAsync(state => state.Get<EventStore>().TopicOf(topic).Log.Chunks);
        Assert.Equal(codec != "none", chunks.Sum(chunk => chunk.StoredLength) < 100_000);
        Assert.Equal(values, await node.Own.Topics.ReadAsync(topic).Select(each => $"{each.Data}".PadRight(1000)).ToListAsync());
        foreach (var from in new[] { 0, 100 })
        {
            using var consumer = node.Consumer();
            consumer.Assign(new TopicPartitionOffset(topic, 0, from));
            var read = await consumer.TakeAsync(values.Length - from);
            Assert.Equal(values.Index().Skip(from), read.Select(each => ((int)each.Offset, Encoding.UTF8.GetString(each.Message.Value!))));
        }
    }

    [Fact]
    public async Task A_compacted_topic_keeps_last_values_at_their_offsets_until_its_policy_also_deletes()
    {
        const string Topic = "changelog";
        var resource = new ConfigResource { Type = ResourceType.Topic, Name = Topic };
        Dictionary<string, string> configs = new() { ["cleanup.policy"] = "compact", ["retention.ms"] = "1" };
        await node.Admin.CreateTopicsAsync([new() { Name = Topic, Configs = configs }]);
        await node.Served.RunAsync("topic", "update", Topic, "--max-compaction-lag", "5ms");
        configs["max.compaction.lag.ms"] = "5";
        var described = (await node.Admin.DescribeConfigsAsync([resource]))[0].Entries;
        Assert.All(configs, each => Assert.Equal(each.Value, described[each.Key].Value));

        using var producer = node.Producer();
        await Task.WhenAll("abab".Select(key => producer.ProduceAsync(Topic, new() { Key = [(byte)key], Value = [1] })));
        await node.Own.Topics.PublishAsync(Topic, [new("", "b", "null")]);
        await Eventually.HoldsAsync("it is compacted", async () => await node.Own.Topics.GetAsync(Topic) is { Events: 2 });
        using var consumer = node.Consumer();
        consumer.Assign(new TopicPartitionOffset(Topic, 0, 0));
        Assert.Equal([(2, false), (4, true)], (await consumer.TakeAsync(2)).Select(each => ((int)each.Offset, each.Message.Value is null)));

        var append = new ConfigEntry { Name = "cleanup.policy", Value = "delete", IncrementalOperation = AlterConfigOpType.Append };
        await node.Admin.IncrementalAlterConfigsAsync(new() { [resource] = [append] });
        Assert.True(await node.Own.Topics.GetAsync(Topic) is { Events: 0, Options.Compact: true });
    }
}
