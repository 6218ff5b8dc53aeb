using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Records;
using Xunit;
using static ActorCluster.Core.Kafka.KafkaError;

namespace ActorCluster.Tests.Kafka;

/// <summary>A producer has aborted a transaction and begun the next. Then requests arrive on another connection.</summary>
public sealed class DelayedRequestTests : IAsyncLifetime
{
    private readonly int _port = LocalCluster.FreePorts(1)[0];
    private LocalCluster _cluster = null!;
    private KafkaListener _listener = null!;
    private long _producer;

    private KafkaSocket Current { get; set; } = null!;

    public async Task InitializeAsync()
    {
        var settings = $"members.n1.kafka = \"127.0.0.1:{_port}\"\nkafka.default-partitions = 2";
        _cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], settings);
        _listener = await KafkaListener.StartAsync(_cluster.Nodes[0]);
        Current = new(_port);
        await Current.CallAsync<MetadataResponse>(3, 12, new MetadataRequest([new(default, "t")]));
        _producer = (await Current.CallAsync<InitProducerIdResponse>(22, 4, new InitProducerIdRequest("a", 600_000))).Producer;
        await BeginAsync();
        Assert.Equal([None], await EndAsync(Current, commits: false));
        await BeginAsync();
    }

    public async Task DisposeAsync()
    {
        Current.Dispose();
        await _listener.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Attempts_that_have_waited_in_a_frozen_node_change_nothing()
    {
        Assert.Equal([None], await ProduceAsync(Current, 'a', sequence: 0));
        using var ending = new KafkaSocket(_port);
        using var staging = new KafkaSocket(_port);
        using var producing = new KafkaSocket(_port);

        Assert.Equal([ConcurrentTransactions, ConcurrentTransactions], await EndAsync(ending, commits: false, times: 2));
        Assert.Equal([CoordinatorLoadInProgress, CoordinatorLoadInProgress], await StageAsync(staging, times: 2));
        Assert.Equal([NotEnoughReplicas, NotEnoughReplicas], await ProduceAsync(producing, 'x', sequence: 1, times: 2));
        Assert.Equal([NotEnoughReplicas], await ProduceAsync(producing, 'y', sequence: 0, partition: 1));

        Assert.Equal([None], await EndAsync(Current, commits: true));
        Assert.Equal(("a", 0), await CommittedAsync());
    }

    [Fact]
    public async Task A_client_that_has_moved_passes_by_repeating_its_requests()
    {
        using var moved = new KafkaSocket(_port);
        Assert.Equal([NotEnoughReplicas], await ProduceAsync(moved, 'a', sequence: 0));
        Assert.Equal([NotEnoughReplicas], await ProduceAsync(moved, 'b', sequence: 1));
        Assert.Equal([None], await ProduceAsync(moved, 'a', sequence: 0));
        Assert.Equal([None], await ProduceAsync(moved, 'b', sequence: 1));
        Assert.Equal([CoordinatorLoadInProgress], await StageAsync(moved));
        Assert.Equal([None], await StageAsync(moved));
        Assert.Equal([None], await EndAsync(moved, commits: true));
        Assert.Equal(("ab", 1), await CommittedAsync());
    }

    [Fact, Long]
    public async Task A_producer_that_sends_no_offsets_loses_only_the_connection_to_its_coordinator()
    {
        using var asking = new KafkaSocket(_port);
        var find = new FindCoordinatorRequest("a", CoordinatorType.Transaction, []);
        Assert.Equal(CoordinatorNotAvailable, (await asking.CallAsync<FindCoordinatorResponse>(10, 2, find)).Error);

        await Current.WhenClosedAsync();
        await Eventually.HoldsAsync(
            "the coordinator is named", async () => (await asking.CallAsync<FindCoordinatorResponse>(10, 2, find)).Error == None);

        using var next = new KafkaSocket(_port);
        await next.CallAsync<ApiVersionsResponse>(18, 0, new ApiVersionsRequest());
        Assert.Equal([None], await StageAsync(next));
        Assert.Equal([None], await EndAsync(next, commits: true));
    }

    private static async Task<IEnumerable<T>> SendAsync<T>(KafkaSocket socket, short key, object request, int times = 1) =>
        (await socket.RepeatAsync(key, version: 3, request, typeof(T), times)).Cast<T>();

    private async Task BeginAsync()
    {
        await SendAsync<TxnPartitionsResponse>(Current, 24, new AddPartitionsToTxnRequest("a", _producer, 0, [new("t", [0, 1])]));
        await SendAsync<TxnResponse>(Current, 25, new AddOffsetsToTxnRequest("a", _producer, 0, "g"));
    }

    private async Task<IEnumerable<KafkaError>> EndAsync(KafkaSocket socket, bool commits, int times = 1) =>
        (await SendAsync<TxnResponse>(socket, 26, new EndTxnRequest("a", _producer, 0, commits), times)).Select(each => each.Error);

    private async Task<IEnumerable<KafkaError>> StageAsync(KafkaSocket socket, int times = 1)
    {
        var request = new TxnOffsetCommitRequest("a", "g", _producer, 0, -1, "", null, [new("t", [new(0, 1)])]);
        return (await SendAsync<TxnPartitionsResponse>(socket, 28, request, times)).Select(each => each.Topics[0].Partitions[0].Error);
    }

    private async Task<IEnumerable<KafkaError>> ProduceAsync(KafkaSocket socket, char key, int sequence, int partition = 0, int times = 1)
    {
        byte[] batch = [.. new byte[BatchHeader.Bytes], 14, 0, 0, 0, 2, (byte)key, 0, 0];
        var length = batch.Length - BatchHeader.LengthEnd;
        BatchWriter.Seal(batch, new(0, length, -1, 2, 0, BatchHeader.TransactionalFlag, 0, 5, 5, _producer, 0, sequence, 1));
        var request = new ProduceRequest("a", -1, 0, [new("t", [new(partition, batch)])]);
        return (await SendAsync<ProduceResponse>(socket, 0, request, times)).Select(each => each.Topics[0].Partitions[0].Error);
    }

    private async Task<(string Keys, int Offsets)> CommittedAsync()
    {
        var served = KafkaDeclaration.LogOf(_cluster.Nodes[0].Replica);
        var query = new FetchQuery([new("t", 0, 0, 1000, ReadsCommitted: true), new("t", 1, 0, 1000, ReadsCommitted: true)], 2000);
        var keys = (await served.ReadAsync(query, default)).SelectMany(each => each.Events).Select(each => each.Key);
        return (string.Concat(keys), (await served.ReadAsync(new CommitsQuery("g"), default)).Commits.Length);
    }
}
