using ActorCluster.MultiNode.Tests.Faults;
using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Long]
public sealed class KafkaFailoverSpec
{
    [Fact]
    public async Task Nothing_is_lost_duplicated_or_reordered_while_leaders_are_killed()
    {
        await using var cluster = await FaultCluster.StartAsync(settings: FaultCluster.FewEntries, servesKafka: true);
        var load = await KafkaLoad.StartAsync(cluster, round: 0);
        for (var kills = 0; kills < 2; kills++)
        {
            var before = load.Consumed;
            await Eventually.HoldsAsync("the group goes on", () => load.Consumed > before + 100);
            var leader = await cluster.LeaderAsync();
            await leader.KillAsync();
            leader.Start();
            await cluster.WhenServingAsync();
        }

        Assert.Null(await load.StopAndJudgeAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_producer_that_was_idle_while_its_group_coordinator_died_commits_offsets_again(bool allDie)
    {
        await using var cluster = await FaultCluster.StartAsync(servesKafka: true);
        using var admin = new AdminClientBuilder(KafkaLoad.Common(cluster)).Build();
        await admin.CreateTopicsAsync([new() { Name = "t", NumPartitions = 3 }]);
        await Eventually.HoldsAsync("each node leads a partition", () =>
            admin.GetMetadata("t", ServedNode.Patience).Topics[0].Partitions.DistinctBy(each => each.Leader).Count() == 3);
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig(KafkaLoad.Common(cluster)) { GroupId = "g" }).Build();
        var producer = new ProducerBuilder<Null, Null>(new ProducerConfig(KafkaLoad.Common(cluster)) { TransactionalId = "a" }).Build();
        producer.InitTransactions(ServedNode.Patience);
        await CommitAsync(1);

        var coordinator = (await admin.DescribeConsumerGroupsAsync(["g"])).ConsumerGroupDescriptions[0].Coordinator;
        var ofGroup = cluster.Nodes[cluster.KafkaAddresses.IndexOf($"{coordinator.Host}:{coordinator.Port}")];
        var killed = cluster.Nodes.Where(node => allDie ? node.IsRunning : node == ofGroup).ToList();
        await Task.WhenAll(killed.Select(node => node.KillAsync()));
        killed.Remove(ofGroup);
        killed.ForEach(node => node.Start());

        var ofProducer = new DependentAdminClientBuilder(producer.Handle).Build();
        await Eventually.HoldsAsync("the producer hears that the node is gone", () =>
            KafkaLoad.Retried(() => ofProducer.GetMetadata("t", ServedNode.Patience))?.Topics[0].Partitions[0].Replicas.Length == 2);
        await CommitAsync(2);

        // A client that hangs in a call cannot be disposed of.
        ofProducer.Dispose();
        producer.Dispose();
        Assert.Equal(2, consumer.Committed([new("t", 0)], ServedNode.Patience)[0].Offset);

        Task CommitAsync(long offset) => KafkaLoad.Run(() =>
        {
            producer.BeginTransaction();
            Array.ForEach([0, 1, 2], partition => producer.Produce(new TopicPartition("t", partition), new()));
            producer.Flush(ServedNode.Patience);
            producer.SendOffsetsToTransaction([new("t", 0, offset)], consumer.ConsumerGroupMetadata, ServedNode.Patience);
            producer.CommitTransaction(ServedNode.Patience);
        }).WaitAsync(ServedNode.Patience);
    }

    /// <summary>The clients' own timeouts are longer than the test, so only the nodes can make them leave the frozen one.</summary>
    [FactNeeding("unix")]
    public async Task A_frozen_leader_stalls_only_its_own_partitions_and_consumers_are_moved_away_from_it()
    {
        await using var cluster = await FaultCluster.StartAsync(servesKafka: true);
        Dictionary<string, string> config = new()
        {
            ["bootstrap.servers"] = string.Join(',', cluster.KafkaAddresses),
            ["socket.timeout.ms"] = "300000",
            ["group.id"] = "g",
            ["enable.auto.commit"] = "false",
            ["log_level"] = "0",
        };
        using var admin = new AdminClientBuilder(config).Build();
        await admin.CreateTopicsAsync([new() { Name = "t", NumPartitions = 3 }]);
        await Eventually.HoldsAsync("each node leads a partition", () =>
            admin.GetMetadata("t", ServedNode.Patience).Topics[0].Partitions.DistinctBy(each => each.Leader).Count() == 3);
        TopicPartition[] partitions = [new("t", 0), new("t", 1), new("t", 2)];
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        consumer.Assign(partitions.Select(each => new TopicPartitionOffset(each, 0)));
        using var early = new ProducerBuilder<Null, Null>(config).Build();
        await Task.WhenAll(partitions.Select(each => early.ProduceAsync(each, new())));
        await consumer.TakeAsync(3);

        var leader = await cluster.LeaderAsync();
        leader.Pause();
        await await Task.WhenAny(partitions.Select(each => early.ProduceAsync(each, new())));
        config["bootstrap.servers"] = cluster.KafkaAddresses[cluster.Nodes[0] == leader ? 1 : 0];
        using var late = new ProducerBuilder<Null, Null>(config).Build();
        await Task.WhenAll(partitions.Select(each => late.ProduceAsync(each, new())));

        for (var missing = partitions.ToHashSet(); missing.Count > 0;)
        {
            missing.Remove((await consumer.TakeAsync(1))[0].TopicPartition);
        }

        leader.Resume();
    }
}
