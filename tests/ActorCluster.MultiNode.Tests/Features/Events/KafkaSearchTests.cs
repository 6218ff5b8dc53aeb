using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Spaces;
using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Events;

[Long]
public sealed class KafkaSearchTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_search_finds_compressed_records_once_their_transaction_has_committed()
    {
        await using var cluster = new SpaceCluster { Count = 1 };
        await cluster.InitializeAsync();
        await cluster.ServeKafkaAsync();
        var config = new ProducerConfig
        {
            BootstrapServers = $"{cluster.Nodes[0].Node.Settings.Self.Kafka}",
            CompressionType = CompressionType.Zstd,
            TransactionalId = "p",
            LingerMs = 100,
        };
        using var producer = new ProducerBuilder<string, string>(config).Build();
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await admin.CreateTopicsAsync([new() { Name = "t", NumPartitions = 3, ReplicationFactor = 1 }]);
        producer.InitTransactions(Timeout);
        await ProduceAsync(producer);
        producer.AbortTransaction(Timeout);
        var wanted = (await ProduceAsync(producer))[77];

        var open = await cluster.Client.Topics.SearchAsync("t", new()).SingleAsync();
        Assert.Empty(open.Events);
        Assert.Contains("open Kafka transaction", Assert.Single(open.Warnings));

        producer.CommitTransaction(Timeout);
        var at = new DateTimeOffset(wanted.Timestamp.UtcDateTime);
        EventSearch[] searches = [new() { Text = "order 77 " }, new() { Since = at, Until = at.AddSeconds(1), UseProducerTime = true }];
        foreach (var search in searches)
        {
            var found = await cluster.Client.Topics.SearchAsync("t", search).SelectMany(page => page.Events).SingleAsync();
            Assert.Equal((wanted.Partition.Value, wanted.Offset.Value), (found.Partition, found.PartitionOffset));
            Assert.Equal(wanted.Timestamp.UnixTimestampMs, found.TimestampUnixMs);
        }
    }

    /// <summary>Begins a transaction, and writes records whose timestamps go backwards.</summary>
    private static Task<DeliveryResult<string, string>[]> ProduceAsync(IProducer<string, string> producer)
    {
        producer.BeginTransaction();
        return Task.WhenAll(Enumerable.Range(0, 300).Select(n => producer.ProduceAsync("t", new()
        {
            Key = $"{n}",
            Value = $"order {n} {new string('x', 1000)}",
            Timestamp = new(DateTime.UnixEpoch.AddDays(1000 - n)),
        })));
    }
}
