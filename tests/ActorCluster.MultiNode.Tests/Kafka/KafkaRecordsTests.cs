using System.Text;
using ActorCluster.Client;
using ActorCluster.Tests.Harness;
using Confluent.Kafka;
using Xunit;
using Record = Confluent.Kafka.Message<byte[]?, byte[]?>;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Collection(nameof(KafkaNode))]
public sealed class KafkaRecordsTests(KafkaNode node)
{
    [Theory]
    [InlineData("none")]
    [InlineData("gzip")]
    [InlineData("snappy")]
    [InlineData("lz4")]
    [InlineData("zstd")]
    public async Task Records_come_back_exactly_from_the_middle_of_their_batch(string codec)
    {
        Record[] sent =
        [
            new() { Value = new byte[100_000] },
            new() { Key = [], Value = null, Headers = new() { { "a", [1] }, { "a", [2] } } },
            new() { Key = [0xFF], Value = [], Headers = new() { { "null", null }, { "binary", [0xC3] }, { "empty", [] } } },
            new() { Key = [.. "é"u8], Value = [.. " {} "u8], Headers = new() { { "z", [.. "1"u8] }, { "a", [] } } },
            new() { Value = new byte[70_000] },
        ];
        var topic = $"created-by-{codec}";
        using var producer = node.Producer($"compression.type={codec},enable.idempotence=true,linger.ms=20");
        await Task.WhenAll(sent.Select((record, i) =>
        {
            record.Timestamp = new(1_000_000 - i, TimestampType.CreateTime);
            return producer.ProduceAsync(topic, record);
        }));

        using var consumer = node.Consumer("max.partition.fetch.bytes=1000");
        consumer.Assign(new TopicPartitionOffset(topic, 0, 1));
        var read = await consumer.TakeAsync(4);
        Assert.Equal([1, 2, 3, 4], read.Select(each => each.Offset.Value));
        Assert.Equal(sent[1..].Select(TextOf), read.Select(each => TextOf(each.Message)));
    }

    [Fact]
    public async Task Records_and_events_share_a_topic_and_each_key_a_partition()
    {
        var topic = await node.CreateAsync(partitions: 7);
        string[] keys = [.. Enumerable.Range(0, 30).Select(i => new string('é', i) + i)];
        using var producer = node.Producer("partitioner=murmur2_random");
        var headers = new Headers { { "actorcluster-type", [.. "placed"u8] } };
        await Task.WhenAll(keys.Select(key =>
            producer.ProduceAsync(topic, new() { Key = Encoding.UTF8.GetBytes(key), Value = [.. "1"u8], Headers = headers })));
        await node.Own.CommitAsync(new AtomicCommit().Publish(new EventBatch(topic, [.. keys.Select(key => NewEvent.Of("paid", key, 2))])));

        var events = await node.Own.Topics.ReadAsync(topic).ToListAsync();
        Assert.Equal(["placed1paid2"], events.GroupBy(e => e.Key, e => e.Type + e.Data, (_, same) => string.Concat(same)).Distinct());
        using var consumer = node.Consumer();
        consumer.Assign(Enumerable.Range(0, 7).Select(partition => new TopicPartitionOffset(topic, partition, 0)));
        foreach (var same in (await consumer.TakeAsync(60)).GroupBy(each => Encoding.UTF8.GetString(each.Message.Key!)))
        {
            Assert.Single(same.DistinctBy(each => each.Partition));
            Assert.Equal(["placed", "paid"], same.Select(each => Encoding.UTF8.GetString(each.Message.Headers[0].GetValueBytes())));
        }
    }

    [Fact]
    public async Task A_consumer_passes_erased_events_and_finds_a_time()
    {
        var topic = await node.CreateAsync();
        foreach (var key in new[] { "gone", "kept", "gone" })
        {
            await node.Own.AppendUncheckedAsync(topic, key, null, [NewEvent.Of("e", key, 1)]);
        }

        await node.Own.Streams.EraseAsync(topic, "gone");
        using var consumer = node.Consumer("enable.partition.eof=true,max.partition.fetch.bytes=1");
        consumer.Assign(new TopicPartitionOffset(topic, 0, 0));
        Assert.Equal([(1, false), (3, true)], (await consumer.TakeAsync(2)).Select(each => ((int)each.Offset, each.IsPartitionEOF)));
        var times = new[] { new TopicPartitionTimestamp(topic, 0, new(1, TimestampType.CreateTime)) };
        Assert.Equal(1, (await KafkaReading.BlockAsync(() => consumer.OffsetsForTimes(times, ServedNode.Patience)))[0].Offset.Value);
    }

    [Fact]
    public async Task Large_batches_are_refused_at_once()
    {
        var topic = await node.CreateAsync();
        foreach (var codec in new[] { "none", "gzip", "snappy", "lz4", "zstd" })
        {
            using var producer = node.Producer($"compression.type={codec},message.max.bytes=9000000");
            var large = producer.ProduceAsync(topic, new() { Value = new byte[3 << 20] });
            Assert.Equal(ErrorCode.MsgSizeTooLarge, (await Assert.ThrowsAnyAsync<KafkaException>(() => large)).Error.Code);
        }
    }

    private static string TextOf(Record record) => string.Join(
        ' ',
        [
            Hex(record.Key), Hex(record.Value), $"{record.Timestamp.UnixTimestampMs}",
            .. (record.Headers ?? []).Select(header => $"{header.Key}={Hex(header.GetValueBytes())}"),
        ]);

    private static string Hex(byte[]? bytes) => bytes is null ? "null" : Convert.ToHexString(bytes);
}
