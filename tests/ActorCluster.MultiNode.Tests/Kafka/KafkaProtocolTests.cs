using System.Buffers;
using System.Net;
using System.Net.Sockets;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Records;
using ActorCluster.Kafka.Serving;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

/// <summary>What well-behaved clients do not send, over a bare socket.</summary>
[Collection(nameof(KafkaNode))]
public sealed class KafkaProtocolTests(KafkaNode node) : IDisposable
{
    /// <summary>One record with the key "k", the value "v" and the header h=1.</summary>
    private static readonly byte[] OneRecord = [24, 0, 0, 0, 2, (byte)'k', 2, (byte)'v', 2, 2, (byte)'h', 2, (byte)'1'];

    private readonly TcpClient _socket = new(IPEndPoint.Parse(node.Address).Address.ToString(), IPEndPoint.Parse(node.Address).Port);

    public void Dispose() => _socket.Dispose();

    [Fact]
    public async Task Requests_that_are_sent_together_take_effect_and_are_answered_in_order()
    {
        var topic = await node.CreateAsync();
        var waiting = new FetchRequest(-1, 100, 1, 1000, 0, 0, -1, [new(topic, [new(0, -1, 0, -1, -1, 1000)])]);
        await _socket.GetStream().WriteAsync((byte[])
        [
            .. Frame(new(1, 11, 0, ""), waiting),
            .. Enumerable.Range(1, 40).SelectMany(i => Frame(new(0, 8, i, ""), Produce(topic, Batch(OneRecord), acks: (short)(i % 2)))),
            .. Frame(new(2, 5, 41, ""), new ListOffsetsRequest(-1, 0, [new(topic, [new(0, -1, -1)])])),
        ]);
        Assert.Equal(0, (await ReadAsync<FetchResponse>(0, 11)).Topics[0].Partitions[0].Next);
        for (var i = 1; i < 40; i += 2)
        {
            Assert.Equal(i - 1, (await ReadAsync<ProduceResponse>(i, 8)).Topics[0].Partitions[0].Offset);
        }

        Assert.Equal(40, (await ReadAsync<ListOffsetsResponse>(41, 5)).Topics[0].Partitions[0].Offset);
    }

    [Fact]
    public async Task A_later_version_is_told_the_known_ones_and_an_oversized_frame_ends_the_connection()
    {
        await _socket.GetStream().WriteAsync((byte[])[.. Frame(new(18, 99, 1, ""), new ApiVersionsRequest()), 0x7F, 0, 0, 0]);
        var versions = await ReadAsync<ApiVersionsResponse>(1, 0);
        Assert.Equal((KafkaError.UnsupportedVersion, new ApiRange(0, 0, 9)), (versions.Error, versions.Apis[0]));
        Assert.Equal(0, await _socket.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(ServedNode.Patience));
    }

    [Fact]
    public async Task A_damaged_batch_fails_alone()
    {
        var (topic, damaged) = (await node.CreateAsync(), Batch(OneRecord));
        damaged[^1]++;
        byte[][] batches = [damaged, Batch(OneRecord[..^1]), Batch(OneRecord, codec: 1), Batch(OneRecord, codec: 7), Batch(OneRecord)];
        var request = new ProduceRequest(null, -1, 0, [new(topic, [.. batches.Select(batch => new PartitionRecords(0, batch))])]);
        await _socket.GetStream().WriteAsync(Frame(new(0, 8, 1, ""), request));
        Assert.Equal([2, 87, 87, 76, 0], (await ReadAsync<ProduceResponse>(1, 8)).Topics[0].Partitions.Select(each => (int)each.Error));
    }

    /// <summary>A batch that the node accepts but cannot decode would be in the log for good.</summary>
    [Fact]
    public void A_mutated_batch_is_refused_or_can_be_applied_under_seeds()
    {
        var (random, accepted) = (new Random(1), 0);
        for (var round = 0; round < 3000; round++)
        {
            var codec = round % 3 == 0 ? random.Next(1, 5) : 0;
            var records = codec == 2 ? Snappier.Snappy.CompressToArray(OneRecord) : [.. OneRecord];
            records[random.Next(records.Length)] = (byte)random.Next(256);
            ProducedRecords? produced = null;
            var failure = Record.Exception(() => produced = ProducedRecords.Read("t", new(0, Batch(records, (short)codec)), 1000));
            Assert.True(failure is null or KafkaException, $"{failure}");
            byte[] content = produced is null ? [] : [.. produced.Head.Span, .. produced.Records.Span];
            accepted += KafkaCoding.DecodeProduce(content).Batches.Count;
        }

        Assert.InRange(accepted, 500, 2500);
    }

    [Fact]
    public async Task A_producer_is_told_to_ask_again_for_its_ID_while_there_is_no_leader()
    {
        await using var alone = new ServedNode("n1", $"{ServedNode.Member("n1")}{ServedNode.Member("n2")}");
        await alone.StartAsync("actorcluster.requests.timeout = 1s");
        using var session = KafkaDeclaration.BrokerOf(alone.Node.Replica).NewSession(new("", () => { }, default));
        var handlers = KafkaDeclaration.HandlersOf(alone.Node.Replica);

        var response = await ApiTable.Find(new(22, 1, 0, ""))!.HandleAsync(handlers, session, new InitProducerIdRequest(null, 1000));

        Assert.Equal(new InitProducerIdResponse(KafkaError.CoordinatorLoadInProgress), response);
    }

    private static ProduceRequest Produce(string topic, byte[] batch, short acks) => new(null, acks, 0, [new(topic, [new(0, batch)])]);

    private static byte[] Batch(byte[] records, short codec = 0) => BatchWriter.Seal(
        (byte[])[.. new byte[BatchHeader.Bytes], .. records],
        new(0, BatchHeader.Bytes - BatchHeader.LengthEnd + records.Length, -1, 2, 0, codec, 0, 5, 5, -1, -1, -1, 1)).ToArray();

    private static byte[] Frame(RequestHeader header, object request)
    {
        var (writer, bytes) = (new FrameWriter(), new ArrayBufferWriter<byte>());
        Layout.Write(header, writer, 0);
        Layout.Write(request, writer, header.Version);
        writer.CopyTo(bytes);
        return bytes.WrittenSpan.ToArray();
    }

    private async Task<T> ReadAsync<T>(int correlation, int version)
    {
        var reader = new FrameReader(await TakeAsync(new FrameReader(await TakeAsync(sizeof(int))).Number<int>()));
        Assert.Equal(correlation, reader.Number<int>());
        return (T)Layout.Read(typeof(T), reader, version);
    }

    private async Task<byte[]> TakeAsync(int length)
    {
        var bytes = new byte[length];
        await _socket.GetStream().ReadExactlyAsync(bytes).AsTask().WaitAsync(ServedNode.Patience);
        return bytes;
    }
}
