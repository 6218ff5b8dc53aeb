using System.Collections.Concurrent;
using Confluent.Kafka;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>
/// An idempotent Kafka producer, and a group in which one member keeps leaving and joining. Each partition must hold the acknowledged
/// numbers once and in order, and none that the client calls unstored. The group must get all of them, and no committed offset may go
/// back. A <see cref="TransactionLoad"/> copies the records meanwhile.
/// </summary>
internal sealed class KafkaLoad
{
    private const int Partitions = 3;
    private const int RecordsOfVisit = 45;
    private const int RecordsOfCommit = 10;
    private const int FailuresShown = 5;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);

    private readonly FaultCluster _cluster;
    private readonly string _name;
    private readonly ConcurrentQueue<string> _broken = [];
    private readonly ConcurrentDictionary<(int Partition, long Offset), int> _consumed = [];
    private readonly ConcurrentQueue<DeliveryReport<Null, int>> _reports = [];
    private readonly long[] _committed = new long[Partitions];
    private readonly TransactionLoad _copying;
    private readonly Task _producing;
    private readonly Task _consuming;
    private volatile bool _stopsProducing;
    private volatile bool _stopsConsuming;

    private KafkaLoad(FaultCluster cluster, string name)
    {
        (_cluster, _name) = (cluster, name);
        _copying = new(cluster, name);
        _producing = ProduceAsync();
        _consuming = Task.WhenAll(Run(() => Consume(int.MaxValue)), Run(() => Consume(RecordsOfVisit)), Run(WatchCommits));
    }

    /// <summary>The records that were stored when the producer had ended.</summary>
    public int Count { get; private set; }

    public int Consumed => _consumed.Count;

    private IEnumerable<TopicPartition> All => Enumerable.Range(0, Partitions).Select(partition => new TopicPartition(_name, partition));

    public static async Task<KafkaLoad> StartAsync(FaultCluster cluster, int round)
    {
        using var admin = cluster.Inside(() => new AdminClientBuilder(Common(cluster)).Build());
        await admin.CreateTopicsAsync([new() { Name = $"kafka-{round}", NumPartitions = Partitions }]);
        await admin.CreateTopicsAsync(
            [new() { Name = TransactionLoad.OutputOf($"kafka-{round}"), NumPartitions = TransactionLoad.Copies }]);
        return new(cluster, $"kafka-{round}");
    }

    /// <returns>The promise that was broken; null for none.</returns>
    public async Task<string?> StopAndJudgeAsync()
    {
        _stopsProducing = true;
        await _producing;
        Count = CountStored();
        using var pace = new PeriodicTimer(Moment);
        for (var left = Patience; left > TimeSpan.Zero && _committed.Sum() < Count && _broken.IsEmpty; left -= Moment)
        {
            await pace.WaitForNextTickAsync();
        }

        _stopsConsuming = true;
        await _consuming;
        CheckReports();
        var ofTransactions = await _copying.StopAndJudgeAsync(Count, Patience);
        var stored = CountStored();
        var counts = $"of {Count} Kafka records, {stored} are stored, {Consumed} consumed and {_committed.Sum()} committed";
        var isWhole = _broken.IsEmpty && (stored, Consumed, _committed.Sum()) == (Count, Count, Count);
        return isWhole ? ofTransactions : string.Join('\n', _broken.Take(FailuresShown).Append(counts));
    }

    public static Dictionary<string, string> Common(FaultCluster cluster) => new()
    {
        ["bootstrap.servers"] = string.Join(',', cluster.KafkaAddresses),
        ["socket.timeout.ms"] = "10000",
        ["reconnect.backoff.max.ms"] = "500",
        ["log_level"] = "0",
    };

    public static Task Run(Action blocking) => Task.Factory.StartNew(blocking, TaskCreationOptions.LongRunning);

    private IConsumer<Ignore, int> Consumer() => _cluster.Inside(() => new ConsumerBuilder<Ignore, int>(new ConsumerConfig(Common(_cluster))
    {
        GroupId = _name,
        AutoOffsetReset = AutoOffsetReset.Earliest,

        // Automatic commits overlap, and the client may then retry an earlier one after a later one.
        EnableAutoCommit = false,
        SessionTimeoutMs = 6000,
        HeartbeatIntervalMs = 200,
    }).Build());

    private async Task ProduceAsync()
    {
        var config = new ProducerConfig(Common(_cluster)) { EnableIdempotence = true };
        using var producer = _cluster.Inside(() => new ProducerBuilder<Null, int>(config).Build());
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        for (var sent = 0; await pace.WaitForNextTickAsync() && !_stopsProducing; sent++)
        {
            producer.Produce(new TopicPartition(_name, sent % Partitions), new() { Value = sent / Partitions }, _reports.Enqueue);
        }

        await Run(() => Require(producer.Flush(Patience) == 0, "the Kafka producer has records that are never acknowledged"));
    }

    private int CountStored()
    {
        using var reader = Consumer();
        return All.Sum(partition => (int)reader.QueryWatermarkOffsets(partition, Patience).High.Value);
    }

    /// <summary>
    /// If a batch times out and the next one succeeds, librdkafka knows from the sequence numbers that both are stored. It then reports
    /// the first without an offset. If a full disk refuses its repeat instead, the client reports it as possibly stored.
    /// </summary>
    private void CheckReports()
    {
        Dictionary<(int Partition, int Value), long> offsets = [];
        foreach (var ((partition, offset), value) in _consumed)
        {
            var before = _consumed.GetValueOrDefault((partition, offset - 1), -1);
            Require(before < value, $"partition {partition} has record {value} after {before}");
            offsets[(partition, value)] = offset;
        }

        foreach (var sent in _reports)
        {
            var isStored = offsets.TryGetValue((sent.Partition, sent.Value), out var offset);
            var isTrue = sent.Error.IsError
                ? sent.Error.Code == ErrorCode.PolicyViolation && (!isStored || sent.Status == PersistenceStatus.PossiblyPersisted)
                : isStored && (sent.Offset == offset || sent.Offset == Offset.Unset);
            var place = isStored ? $"at {offset}" : "missing";
            Require(isTrue, $"record {sent.Value} got {sent.TopicPartitionOffsetError} ({sent.Status}), and is {place}");
        }
    }

    private void Consume(int recordsOfVisit)
    {
        while (!_stopsConsuming)
        {
            using var consumer = Consumer();
            consumer.Subscribe(_name);
            for (var left = recordsOfVisit; left > 0 && !_stopsConsuming;)
            {
                if (Retried(() => consumer.Consume(Moment)) is { } record)
                {
                    var first = _consumed.GetOrAdd((record.Partition, record.Offset), record.Message.Value);
                    Require(first == record.Message.Value, $"{record.TopicPartitionOffset} had {first}, and then {record.Message.Value}");
                    left--;
                    if (left % RecordsOfCommit != 0)
                    {
                        continue;
                    }
                }

                Retried(consumer.Commit);
            }

            Retried(() =>
            {
                consumer.Close();
                return consumer;
            });
        }
    }

    private void WatchCommits()
    {
        using var watcher = Consumer();
        for (; !_stopsConsuming; Retried(() => watcher.Consume(Moment)))
        {
            foreach (var each in Retried(() => watcher.Committed(All, TimeSpan.FromSeconds(5))) ?? [])
            {
                var (before, offset) = (_committed[each.Partition], Math.Max(0, each.Offset.Value));
                Require(offset >= before, $"the committed offset went back from {before} to {each}");
                _committed[each.Partition] = offset;
            }
        }
    }

    /// <summary>Calls may fail during a fault. What counts is that the group gets everything in the end.</summary>
    public static T? Retried<T>(Func<T> call)
        where T : class
    {
        try
        {
            return call();
        }
        catch (KafkaException failure) when (!failure.Error.IsFatal)
        {
            return null;
        }
    }

    private void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            _broken.Enqueue(otherwise);
        }
    }
}
