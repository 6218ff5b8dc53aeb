using ActorCluster.Kafka;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using ActorCluster.MultiNode.Tests.Kafka;
using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>Reads the compressed batches that record-platform has produced, and commits the transaction that it has left open.</summary>
/// <param name="node">The node with the recorded data.</param>
/// <param name="address">Its Kafka address.</param>
/// <param name="place">The suffix of the topics, the transactional ID, and the group whose offset is in the transaction.</param>
internal sealed class RecordedProducers(ClusterNode node, string address, string place)
{
    private static readonly string[] Codecs = ["none", "gzip", "snappy", "lz4", "zstd"];

    public async Task GoOnAsync()
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = address,
            GroupId = place,
            EnableAutoCommit = false,
            CheckCrcs = true,
            FetchWaitMaxMs = 50,
            IsolationLevel = IsolationLevel.ReadCommitted,
        };
        using var consumer = new ConsumerBuilder<string, string>(config).Build();
        var compressed = new TopicPartition($"compressed-{place}", 0);
        consumer.Assign(new TopicPartitionOffset(compressed, 0));
        var keys = Codecs.SelectMany(codec => new[] { $"{codec}-1", $"{codec}-2" });
        await ExpectAsync(consumer, [.. keys.Select((key, offset) => $"{offset} {key}")]);

        // Offset 2 was aborted. 1 and 3 are the ends of transactions.
        consumer.Assign(new TopicPartitionOffset($"transactional-{place}", 0, 0));
        await ExpectAsync(consumer, "0 committed");
        await CommitAsync();
        await ExpectAsync(consumer, "4 open", "5 behind");
        var offsets = await KafkaReading.BlockAsync(() => consumer.Committed([compressed], ServedNode.Patience));
        Assert.Equal(7, offsets.Single().Offset.Value);
    }

    private static async Task ExpectAsync(IConsumer<string, string> consumer, params string[] offsetsAndKeys)
    {
        var records = await consumer.TakeAsync(offsetsAndKeys.Length);
        Assert.Equal(offsetsAndKeys, records.Select(each => $"{each.Offset.Value} {each.Message.Key}"));
        Assert.All(records, each => Assert.Equal(each.Message.Key.PadRight(20_000), each.Message.Value));
    }

    /// <summary>Sends the recorded producer's next request. A new client would abort the transaction instead.</summary>
    private async Task CommitAsync()
    {
        using var session = KafkaDeclaration.BrokerOf(node.Replica).NewSession(new("", () => { }, default));
        var transactions = KafkaDeclaration.HandlersOf(node.Replica).Transactions;
        var found = await transactions.DescribeAsync(session, new DescribeTransactionsRequest([place]));
        var open = found.Transactions.Single();
        Assert.Equal("Ongoing", open.State);

        // A node may refuse the first attempt on a new connection, because it could be a delayed one.
        var commit = new EndTxnRequest(place, open.Producer, open.Epoch, Commits: true);
        await Eventually.HoldsAsync(
            "the transaction commits",
            async () => (await transactions.EndAsync(session, commit)).Error == Core.Kafka.KafkaError.None);
    }
}
