using System.Collections.Concurrent;
using ActorCluster.Client;
using Confluent.Kafka;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>
/// Copies each record of a topic to two partitions of another in Kafka transactions, some of which abort. A Kafka consumer and a
/// subscriber of our own must each get every copy once, no aborted one, and no part of a transaction without the rest.
/// </summary>
internal sealed class TransactionLoad
{
    public const int Copies = 2;

    private const int RecordsOfTransaction = 100;
    private const int AbortsEvery = 5;

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan StopTimeout = 4 * CallTimeout;

    private readonly FaultCluster _cluster;
    private readonly string _input;
    private readonly CancellationTokenSource _ended = new();
    private readonly ConcurrentQueue<Copy> _consumed = [];
    private readonly ConcurrentQueue<Copy> _subscribed = [];

    /// <summary>The number of copies in each transaction whose producer has asked to commit.</summary>
    private readonly ConcurrentDictionary<int, int> _committing = [];
    private readonly Task[] _tasks;
    private int _transactions;

    public TransactionLoad(FaultCluster cluster, string input)
    {
        _cluster = cluster;
        _input = input;
        _tasks = [KafkaLoad.Run(() => Work([0, 1])), KafkaLoad.Run(() => Work([2])), KafkaLoad.Run(Consume), SubscribeAsync()];
    }

    private string Output => OutputOf(_input);

    public static string OutputOf(string input) => $"{input}-copies";

    /// <returns>The promise that was broken; null for none.</returns>
    public async Task<string?> StopAndJudgeAsync(int records, TimeSpan timeout)
    {
        using var pace = new PeriodicTimer(Moment);
        for (; timeout > TimeSpan.Zero && Math.Min(Distinct(_consumed), Distinct(_subscribed)) < records * Copies; timeout -= Moment)
        {
            await pace.WaitForNextTickAsync();
        }

        await _ended.CancelAsync();
        try
        {
            await Task.WhenAll(_tasks).WaitAsync(StopTimeout);
        }
        catch (TimeoutException)
        {
            return $"a client of the transactions hangs in a call; {Distinct(_consumed)} of {records * Copies} records were read";
        }

        return Judge("a Kafka consumer", [.. _consumed], records) ?? Judge("a subscriber", [.. _subscribed], records);
    }

    private static int Distinct(IEnumerable<Copy> copies) => copies.DistinctBy(copy => copy.Name).Count();

    private string? Judge(string reader, List<Copy> seen, int records)
    {
        if (seen.Find(copy => !copy.WasCommitting) is { } early)
        {
            return $"{reader} has read {early} of an open or aborted transaction";
        }

        var torn = seen.CountBy(copy => copy.Transaction).FirstOrDefault(each => each.Value < _committing[each.Key]);
        return torn.Value > 0 ? $"{reader} has read only {torn.Value} of the {_committing[torn.Key]} records of transaction {torn.Key}"
            : Distinct(seen) < seen.Count ? $"{reader} has read {seen.Count - Distinct(seen)} duplicates from transactions"
            : seen.Count != records * Copies ? $"{reader} has read {seen.Count} of the {records * Copies} records of transactions"
            : null;
    }

    private Copy CopyOf(string key)
    {
        var parts = key.Split(' ');
        return new(int.Parse(parts[0]), parts[1], _committing.ContainsKey(int.Parse(parts[0])));
    }

    private IConsumer<string, Ignore> Consumer() => _cluster.Inside(() => new ConsumerBuilder<string, Ignore>(
        new ConsumerConfig(KafkaLoad.Common(_cluster))
        {
            GroupId = Output,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
        }).Build());

    /// <summary>After any error the worker starts again, as an application would, and goes on from the committed offsets.</summary>
    private void Work(int[] partitions)
    {
        var config = new ProducerConfig(KafkaLoad.Common(_cluster)) { TransactionalId = $"{Output}-{partitions[0]}" };

        // As the manual advises. By default librdkafka drops all brokers in an outage, and can then hang in a call.
        config.Set("metadata.recovery.strategy", "none");
        while (!_ended.IsCancellationRequested)
        {
            try
            {
                using var producer = _cluster.Inside(() => new ProducerBuilder<string, Null>(config).Build());
                producer.InitTransactions(CallTimeout);
                using var consumer = Consumer();
                var committed = consumer.Committed(partitions.Select(each => new TopicPartition(_input, each)), CallTimeout);
                consumer.Assign(committed.Select(each => new TopicPartitionOffset(each.TopicPartition, Math.Max(0, each.Offset))));
                CopyAll(consumer, producer);
            }
            catch (KafkaException failure)
            {
                Console.WriteLine($"      {config.TransactionalId} starts again: {failure.Message}");
            }
        }
    }

    private void CopyAll(IConsumer<string, Ignore> consumer, IProducer<string, Null> producer)
    {
        for (List<TopicPartitionOffset> taken = []; !_ended.IsCancellationRequested;)
        {
            while (taken.Count < RecordsOfTransaction && consumer.Consume(taken.Count == 0 ? Moment : TimeSpan.Zero) is { } record)
            {
                taken.Add(record.TopicPartitionOffset);
            }

            if (taken.Count > 0 && Transact(taken, consumer, producer))
            {
                taken.Clear();
            }
        }
    }

    /// <returns>False if the transaction was one of those that abort.</returns>
    private bool Transact(List<TopicPartitionOffset> taken, IConsumer<string, Ignore> consumer, IProducer<string, Null> producer)
    {
        var number = Interlocked.Increment(ref _transactions);
        producer.BeginTransaction();
        foreach (var target in Enumerable.Range(0, Copies).Select(each => new TopicPartition(Output, each)))
        {
            taken.ForEach(each => producer.Produce(target, new() { Key = $"{number} {each.Partition}{each.Offset}{target.Partition}" }));
        }

        var next = taken.GroupBy(each => each.TopicPartition, (place, all) => new TopicPartitionOffset(place, all.Last().Offset + 1));
        producer.SendOffsetsToTransaction(next, consumer.ConsumerGroupMetadata, CallTimeout);
        if (number % AbortsEvery == 0)
        {
            producer.Flush(CallTimeout);
            producer.AbortTransaction(CallTimeout);
            return false;
        }

        _committing[number] = taken.Count * Copies;
        producer.CommitTransaction(CallTimeout);
        return true;
    }

    private void Consume()
    {
        using var consumer = Consumer();
        consumer.Assign(Enumerable.Range(0, Copies).Select(partition => new TopicPartitionOffset(Output, partition, 0)));
        while (!_ended.IsCancellationRequested)
        {
            if (KafkaLoad.Retried(() => consumer.Consume(Moment)) is { } record)
            {
                _consumed.Enqueue(CopyOf(record.Message.Key));
            }
        }
    }

    private async Task SubscribeAsync()
    {
        using var calls = _cluster.Calls();
        try
        {
            await foreach (var each in new TopicsClient(calls).SubscribeAsync(Output, 1, _ended.Token))
            {
                _subscribed.Enqueue(CopyOf(each.Key));
            }
        }
        catch (OperationCanceledException) when (_ended.IsCancellationRequested)
        {
            // The round is over.
        }
    }

    private sealed record Copy(int Transaction, string Name, bool WasCommitting);
}
