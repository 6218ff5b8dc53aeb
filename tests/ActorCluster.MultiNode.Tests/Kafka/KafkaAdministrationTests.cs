using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Collection(nameof(KafkaNode))]
public sealed class KafkaAdministrationTests(KafkaNode node)
{
    [Fact]
    public async Task A_topic_is_configured_grown_trimmed_and_deleted()
    {
        var topic = await node.CreateAsync();
        var resource = new ConfigResource { Type = ResourceType.Topic, Name = topic };
        await node.Admin.AlterConfigsAsync(new() { [resource] = [new() { Name = "retention.bytes", Value = "1000" }] });
        await node.Admin.IncrementalAlterConfigsAsync(new() { [resource] = [new() { Name = "retention.ms", Value = "60000" }] });
        await node.Own.Topics.PublishAsync(topic, [new("", "", "1"), new("", "", "2")]);
        await node.Admin.CreatePartitionsAsync([new() { Topic = topic, IncreaseTo = 3 }]);
        Assert.Equal("1000", (await node.Admin.DescribeConfigsAsync([resource]))[0].Entries["retention.bytes"].Value);

        Assert.Equal(1, (await node.Admin.DeleteRecordsAsync([new(topic, 0, 1)]))[0].Offset.Value);
        Assert.True(await node.Own.Topics.GetAsync(topic) is { FirstOffset: 2, Options: { MaxBytes: 3000, MaxAgeMs: 60_000 } });
        await node.Admin.DeleteTopicsAsync([topic]);
        Assert.Null(await node.Own.Topics.GetAsync(topic));
    }

    [Fact]
    public async Task Settings_come_back_as_they_were_given_while_they_hold()
    {
        Dictionary<string, string> given = new()
        {
            ["min.insync.replicas"] = "2",
            ["segment.ms"] = "3600000",
            ["compression.type"] = "lz4",
            ["max.message.bytes"] = "1000000",
            ["cleanup.policy"] = "delete,compact",
            ["retention.ms"] = "-1",
            ["delete.retention.ms"] = "0",
        };
        var topic = new ConfigResource { Type = ResourceType.Topic, Name = "as-given" };
        await node.Admin.CreateTopicsAsync([new() { Name = topic.Name, Configs = given }]);
        Assert.Equal(given, await OwnSettingsAsync());

        var reset = new ConfigEntry { Name = "segment.ms", IncrementalOperation = AlterConfigOpType.Delete };
        await node.Admin.IncrementalAlterConfigsAsync(new() { [topic] = [reset, new() { Name = "cleanup.policy", Value = "delete" }] });
        await node.Own.Topics.UpdateAsync(topic.Name, new() { MaxAgeMs = 5000 });
        given.Remove("segment.ms");
        given["cleanup.policy"] = "delete";
        given["retention.ms"] = "5000";
        Assert.Equal(given, await OwnSettingsAsync());

        await node.Admin.AlterConfigsAsync(new() { [topic] = [new() { Name = "flush.ms", Value = "1" }] });
        Assert.Equal(["flush.ms"], (await OwnSettingsAsync()).Keys);

        async Task<Dictionary<string, string>> OwnSettingsAsync() => (await node.Admin.DescribeConfigsAsync([topic]))[0].Entries.Values
            .Where(each => each.Source == ConfigSource.DynamicTopicConfig).ToDictionary(each => each.Name, each => each.Value);
    }

    [Fact]
    public async Task Each_topic_that_cannot_be_created_gets_its_error()
    {
        TopicSpecification[] topics =
        [
            new() { Name = await node.CreateAsync() }, new() { Name = "a b" }, new() { Name = "wide", NumPartitions = 1001 },
            new() { Name = "shredded", Configs = new() { ["cleanup.policy"] = "shred" } },
        ];
        var refusal = await Assert.ThrowsAsync<CreateTopicsException>(() => node.Admin.CreateTopicsAsync(topics));
        Assert.Equal(
            [ErrorCode.TopicAlreadyExists, ErrorCode.TopicException, ErrorCode.InvalidPartitions, ErrorCode.InvalidConfig],
            refusal.Results.Select(each => each.Error.Code));
    }

    [Fact]
    public async Task Offsets_keep_their_leader_epoch_until_they_are_deleted()
    {
        var topic = await node.CreateAsync(partitions: 2);
        await node.Admin.AlterConsumerGroupOffsetsAsync([new(topic, [new(topic, 0, 0, leaderEpoch: 3), new(topic, 1, 0, leaderEpoch: 4)])]);
        await node.Admin.DeleteConsumerGroupOffsetsAsync(topic, [new(topic, 0)]);
        Assert.Equal(1, Assert.Single((await node.Admin.ListConsumerGroupOffsetsAsync([new(topic, null)]))[0].Partitions).Partition.Value);

        using var consumer = node.Consumer($"group.id={topic}");
        Assert.Equal(4, (await KafkaReading.BlockAsync(() => consumer.Committed([new(topic, 1)], ServedNode.Patience)))[0].LeaderEpoch);
    }

    [Theory]
    [InlineData("range")]
    [InlineData("cooperative-sticky")]
    public async Task Members_share_the_partitions_and_their_lag_is_shown(string assignor)
    {
        var topic = await node.CreateAsync(partitions: 4);
        await node.Own.Topics.PublishAsync(topic, [new("", "", "1"), new("", "", "2"), new("", "", "3")]);
        var settings = $"group.id={assignor},partition.assignment.strategy={assignor},heartbeat.interval.ms=50,enable.auto.commit=false";
        using var first = node.Consumer(settings);
        first.Subscribe(topic);
        var record = (await first.TakeAsync(1))[0];
        await KafkaReading.BlockAsync(() => first.Commit());

        using var second = node.Consumer(settings);
        second.Subscribe(topic);
        await Eventually.HoldsAsync("both have two partitions", () =>
        {
            _ = (first.Consume(0), second.Consume(0));
            return first.Assignment.Count == 2 && second.Assignment.Count == 2;
        });
        Assert.Empty(first.Assignment.Intersect(second.Assignment));
        Assert.True(await node.Own.Topics.GetGroupAsync(topic, assignor) is { Lag: 2, Members.Count: 2 });
        await Eventually.HoldsAsync(
            "the lag is measured", async () => (await node.Served.GetAsync("/metrics")).Contains($"group=\"{assignor}\"}} 2"));
        var stable = await node.Admin.ListConsumerGroupsAsync(new() { MatchStates = [ConsumerGroupState.Stable] });
        Assert.Equal(ConsumerGroupType.Classic, Assert.Single(stable.Valid, group => group.GroupId == assignor).Type);
        Assert.Matches($"{assignor} +1 +2", (await node.Served.RunAsync("group", "list", topic)).Output);
        Assert.Equal(2, (await node.Admin.DescribeConsumerGroupsAsync([assignor])).ConsumerGroupDescriptions[0].Members.Count);

        await Task.WhenAll(Task.Run(first.Close), Task.Run(second.Close));
        var committed = (await node.Admin.ListConsumerGroupOffsetsAsync([new(assignor, null)]))[0].Partitions;
        Assert.Equal((record.Partition, 1), (Assert.Single(committed).Partition, committed[0].Offset.Value));
        await Eventually.HoldsAsync(
            "the group is deleted", async () => await Xunit.Record.ExceptionAsync(() => node.Admin.DeleteGroupsAsync([assignor])) is null);
        Assert.DoesNotContain((await node.Admin.ListConsumerGroupsAsync()).Valid, group => group.GroupId == assignor);
    }
}
